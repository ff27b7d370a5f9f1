package audit

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"
)

// Decision is what became of a call.
type Decision string

const (
	Allowed Decision = "ALLOWED" // and done
	Denied  Decision = "DENIED"
	Failed  Decision = "FAILED" // it was allowed; Reason is why it failed
)

// Entry is a line of the audit log. Of the content of a request, it has only a command to run.
type Entry struct {
	Time      time.Time `json:"time"`
	Node      string    `json:"node"` // that decided about the call
	Principal string    `json:"principal"`
	Source    string    `json:"source"` // the caller's address
	Method    string    `json:"method"`
	Resource  string    `json:"resource"`
	RequestID string    `json:"requestId"`
	CallID    string    `json:"callId"` // also in the node's own log
	Decision  Decision  `json:"decision"`
	Reason    string    `json:"reason,omitempty"`
	Command   []string  `json:"command,omitempty"`
}

// maxLine bounds the bytes of a line, so that room can be reserved for it before the entry is
// known. maxText bounds each text in a line that would be longer.
const (
	maxLine = 4096
	maxText = 80
)

// line returns the entry as JSON with a line break, in at most maxLine bytes.
func (e Entry) line() []byte {
	if b := e.encode(); len(b) <= maxLine {
		return b
	}
	for _, text := range []*string{&e.Principal, &e.Source, &e.Method, &e.Resource, &e.RequestID, &e.CallID, &e.Reason} {
		if len(*text) > maxText {
			*text = strings.ToValidUTF8((*text)[:maxText], "") + "…"
		}
	}
	for command := strings.Join(e.Command, " "); command != "" && len(e.encode()) > maxLine; {
		command = strings.ToValidUTF8(command[:min(len(command), maxLine)*7/8], "")
		e.Command = []string{command + "…"}
	}
	return e.encode()
}

func (e Entry) encode() []byte {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(e); err != nil {
		panic("audit: encode an entry: " + err.Error()) // of texts and a time
	}
	return b.Bytes()
}
