package autoscaling

import "slices"

// ProjectMark says which command may change a project. A project is any set of resources that a client changes by a
// series of requests.
type ProjectMark struct {
	Project string `cbor:"1,keyasint,omitempty"`
	// Digest stands for what the command wants, so equal commands share a mark.
	Digest string `cbor:"2,keyasint,omitempty"`
	// StartTime is when the command began, which may be long before it set the mark.
	StartTime Time   `cbor:"3,keyasint,omitempty" time:"history"`
	Principal string `cbor:"4,keyasint,omitempty"`
}

// MaxProjectMarks is how many marks a namespace keeps. The oldest one goes first.
const MaxProjectMarks = 100

// HasMark reports whether a project of the namespace, which may be nil, has the digest.
func (n *Namespace) HasMark(digest string) bool {
	return n != nil && slices.ContainsFunc(n.Marks, func(m ProjectMark) bool { return m.Digest == digest })
}
