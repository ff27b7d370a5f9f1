// Package layers keeps the files of pushed images on each node, beside the replicated state that names them.
//
// A node fetches from the others what the records name, verifies what it reads, and deletes what nothing has named for
// a day. The package never changes the state, and never takes the last free space of the disk that Raft writes to.
package layers
