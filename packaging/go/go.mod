module milenatest

go 1.27
