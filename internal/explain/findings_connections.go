package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

const connectionsAdvice = "make the clients' connection pools or their `maxSize` smaller, add a pooler, " +
	"or raise the server's limit and its group's `maxConnections`"

// adviseOnConnections completes the finding of a condition about connections.
func adviseOnConnections(found *Finding, c autoscaling.Condition) {
	found.Advice = connectionsAdvice
	found.Next = "a scale-out or a deploy may fail, because new instances cannot connect"
	if c.Reason == autoscaling.ConnectionsUsedUp {
		found.Next = "new connections may be refused until others close"
	}
}

// withShortage puts a shortage of connections before the cause of a failure. That cause stays, since it may be another.
func (c cause) withShortage(shortage note.Note) cause {
	if shortage == "" {
		return c
	}
	c.sentence = shortage.String() + "; meanwhile, " + c.sentence
	if c.advice == "" {
		c.advice = connectionsAdvice
	} else {
		c.advice = connectionsAdvice + "; if that is not the cause, " + c.advice
	}
	return c
}

// shortage returns the lack of connections that may explain the failure; "": none.
func (f failure) shortage() note.Note {
	switch {
	case f.origin == fromProvider, f.isPast:
		return ""
	case f.hasServed:
		return f.group.UsedUpConnections()
	}
	return f.group.LowConnections()
}
