// Package inspect compares the state with what the engines report about volumes: before a launch, before a move or a
// restore, and in surveys between launches. It is pure: the caller passes the functions that ask the engines, and writes
// the facts that it gets back.
package inspect
