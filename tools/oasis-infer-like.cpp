// The variant of oasis-infer that is linked with the trainer, which --like needs.
#include "oasis/cli/infer.h"

int main(int argc, char** argv) { return oasis::cli::infer_main(argc, argv); }
