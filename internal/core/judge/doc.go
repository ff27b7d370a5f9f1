// Package judge decides whether the version of a refresh is good, bad or still unknown. judge.go lists all that makes a version
// bad, and each other file has the rules for one kind of evidence.
//
// The evidence is plain data, which the leader gathers before its pass. The judge writes nothing and asks nobody: its verdict
// says whom to ask, and what to store.
package judge
