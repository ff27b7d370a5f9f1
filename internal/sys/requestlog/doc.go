// Package requestlog keeps the recent requests of a node's built-in balancers in memory.
//
// Its size is fixed, whatever the number of groups and pools. It copies what it keeps, so it holds on to no memory of a
// request, and has no pointers for the garbage collector to follow.
package requestlog
