// Trains OASIS: `oasis-train --config stage1.yaml`.
#include "oasis/cli/train.h"

int main(int argc, char** argv) { return oasis::cli::train_main(argc, argv); }
