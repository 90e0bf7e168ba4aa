"""Pull request files, reviews and checks."""
