# Sourced by the Makefile and by the scripts that compile. With these flags, builds, tests, linters and releases share one
# compilation of the tree, also among clones. Your own GOFLAGS come last and win, such as -gcflags=all=-dwarf=true.
shared_flags="-trimpath -gcflags=all=-dwarf=false"
GOFLAGS=$(go env GOFLAGS)
case $GOFLAGS in
*"$shared_flags"*) ;;
*) GOFLAGS="$shared_flags $GOFLAGS" ;;
esac
export GOFLAGS CGO_ENABLED=0
