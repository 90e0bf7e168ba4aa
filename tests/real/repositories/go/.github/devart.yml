# Compiling here puts the standard library into the cache too.
setup: go test -vet=off -run '^$'
verify:
  tests: go test -vet=off
