package v1

import (
	"cmp"
	"strings"

	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// redactFindings hides credentials in place, and returns the findings. They quote specifications, and become alerts.
// Those of the cluster follow the namespace that is asked for, so that no namespace can garble them for others.
func (s decisionService) redactFindings(r fsm.Reader, asked string, findings []explain.Finding) []explain.Finding {
	redactor := redact.New(r, s.keys.Open)
	for n := range findings {
		f := &findings[n]
		namespace := asked
		if rest, isOfNamespace := strings.CutPrefix(cmp.Or(f.Group, f.Resource), "namespaces/"); isOfNamespace {
			namespace, _, _ = strings.Cut(rest, "/")
		}
		redactor.Each(namespace, &f.Problem, &f.Cause, &f.Next, &f.Advice, &f.Command)
	}
	return findings
}

// redactExplanation hides the namespace's credentials in place, and returns the explanation.
func (s decisionService) redactExplanation(r fsm.Reader, namespace string, e *pb.Explanation) *pb.Explanation {
	texts := []*string{&e.Summary, &e.Advice, &e.Command}
	for n := range e.Overview {
		texts = append(texts, &e.Overview[n])
	}
	for _, statement := range e.Statements {
		texts = append(texts, &statement.Text)
	}
	for _, doubt := range e.GetReadiness().GetDoubts() {
		texts = append(texts, &doubt.Reason, &doubt.Advice, &doubt.Command)
	}
	redact.New(r, s.keys.Open).Each(namespace, texts...)
	return e
}
