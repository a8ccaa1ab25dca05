// Scores the attention heads of a model and writes its head map.
#include "oasis/cli/route.h"

int main(int argc, char** argv) { return oasis::cli::route_main(argc, argv); }
