// Scores upscaled videos, or compares methods.
#include "oasis/cli/eval.h"

int main(int argc, char** argv) { return oasis::cli::eval_main(argc, argv); }
