"""The comparisons of scripts/compare. Each module imports its own peer, and has a function for each comparison."""
