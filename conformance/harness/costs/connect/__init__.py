"""What Connect costs: `milena-connect` beside the worker of Java."""
