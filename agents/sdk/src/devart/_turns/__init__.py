"""What a handler exchanges with a customer: questions, history and files."""
