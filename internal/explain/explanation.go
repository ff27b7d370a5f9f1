package explain

import "github.com/asctl/as/internal/autoscaling"

// Explanation describes a resource.
type Explanation struct {
	Resource   string // full name
	Summary    string // one sentence
	Statements []Statement

	// Overview is a group's explanation for a person. If something is wrong, its first sentence names the cause, and
	// Advice and Command are for that cause.
	Overview []string
	Advice   string
	Command  string
	parts    overviewParts
}

// Statement is one sentence, with links to the resources that it mentions.
type Statement struct {
	Topic Topic
	Text  string
	Time  autoscaling.Time // when it happened or will happen; Never: it has no time
	Links []Link
	// Text may tell of any of the groups in guests, by full name. brief replaces it for readers who may not see them all.
	guests []string
	brief  string
}

// Topic is the subject of a statement.
type Topic uint8

const (
	Origin  Topic = iota + 1 // why the resource exists
	History                  // what has happened since
	Present                  // its current state
	Problem                  // what is wrong or delays it
	Next                     // what happens next, and by when
	End                      // why it left or is leaving
)

// Link refers to a resource that a sentence mentions.
type Link struct {
	Kind string // as in ARIs, or "principal"
	Name string // full resource name, or the name of the principal
	ARI  string // empty for principals
}
