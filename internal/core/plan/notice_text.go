package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

// noticeText returns a delivery for people: a title, and the lines below it.
func noticeText(c *autoscaling.Cluster, d *autoscaling.Delivery) (title, body string) {
	if d.Alert != nil {
		return d.Alert.Subject(), d.Alert.Text()
	}
	title = fmt.Sprintf("[%s] %s: %s", c.Name, cmp.Or(d.GroupID, d.Subject), cmp.Or(d.Message.String(), string(d.EventType)))
	var b strings.Builder
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%s: %s\n", name, text.Line(value))
		}
	}
	line("event", string(d.EventType))
	line("message", d.Message.String())
	line("time", d.EventTime.Std().UTC().Format(time.RFC3339))
	line("namespace", d.Namespace)
	line("group", d.GroupID)
	line("instance", string(d.Instance))
	if d.InstanceState != 0 {
		line("state", d.InstanceState.String())
	}
	line("subject", d.Subject)
	line("by", d.Principal)
	details := d.Details.Map()
	delete(details, "instance") // it has its line
	for _, name := range slices.Sorted(maps.Keys(details)) {
		line(name, details[name])
	}
	return title, b.String()
}

// alertData is the part of a notice's data that only alerts have.
type alertData struct {
	Cluster  string        `json:"cluster"`
	Title    string        `json:"title"`
	Findings []findingData `json:"findings"`
	Omitted  int32         `json:"omitted,omitempty"`
	HeldBack int32         `json:"heldBack,omitempty"`
}

type findingData struct {
	Status   string `json:"status"`
	Severity string `json:"severity"`
	Kind     string `json:"kind"`
	Resource string `json:"resource"`
	Problem  string `json:"problem"`
	Cause    string `json:"cause,omitempty"`
	Next     string `json:"next,omitempty"`
	Advice   string `json:"advice,omitempty"`
	Command  string `json:"command,omitempty"`
	Since    string `json:"since,omitempty"`
	Others   int32  `json:"others,omitempty"`
}

func alertDataOf(a *autoscaling.Alert) *alertData {
	data := &alertData{Cluster: a.Cluster, Title: a.Subject(), Findings: []findingData{}, Omitted: a.Omitted, HeldBack: a.HeldBack}
	add := func(status string, findings []autoscaling.AlertFinding) {
		for _, f := range findings {
			found := findingData{
				Status: status, Severity: f.Severity.String(), Kind: f.Kind, Resource: f.Resource,
				Problem: f.Problem, Cause: f.Cause, Next: f.Next, Advice: f.Advice, Command: f.Command, Others: f.Others,
			}
			if f.Since != 0 {
				found.Since = f.Since.Std().Format(time.RFC3339Nano)
			}
			data.Findings = append(data.Findings, found)
		}
	}
	add("BEGAN", a.Began)
	add("LASTING", a.Lasting)
	add("ENDED", a.Ended)
	return data
}
