"""The scenes of the suites for Kerberos, and what they share. MILENA_SCENES=NAME,NAME runs single ones."""
