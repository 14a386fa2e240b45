"""The scenes of the suite `backup`."""
