"""oasis-train under Open MPI."""

from training import PROGRAMS, TRAIN, TrainingTest


class Mpirun(TrainingTest):
    def test_two_ranks_give_the_weights_of_the_built_in_launcher(self) -> None:
        self.set_steps(3)
        self.call("mpirun.openmpi", "--allow-run-as-root", "--oversubscribe", "--bind-to", "none", "-n", "2",
                  "--mca", "oob_tcp_if_include", "lo", "-x", "MASTER_ADDR=127.0.0.1", "-x", "MASTER_PORT=29500",
                  PROGRAMS / "oasis-train", *TRAIN, "--device", "cpu")
        self.assertEqual(self.shards(), 2)
        self.assert_weights_of_an_uninterrupted_run()
