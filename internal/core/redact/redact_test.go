package redact

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

func TestADeliveryLosesEachSpellingOfACredential(t *testing.T) {
	for _, c := range [][3]string{
		{`Hunt"er 2`, `Hunt"er 2, "Hunt\"er 2", /Hunt%22er%202?q=Hunt%22er+2`, `***, "***", /***?q=***`},
		{"Hunter2", "at hunter2.test", "at ***.test"},
		{"10.0.0.11", "host 10.0.0.11", "host 10.0.0.11"},
		{"secret", "asctl secret set", "asctl secret set"},
		{"8080", "port 8080", "port 8080"},
	} {
		r := &Redactor{forms: map[string][]string{"shop": formsOf(c[0])}}
		stored := &autoscaling.Delivery{Namespace: "shop", Message: note.Text(c[1]), Details: autoscaling.NewDetails("reason", c[1])}
		shown := r.Delivery(stored)
		if shown.Message.String() != c[2] || shown.Details.Get("reason") != c[2] {
			t.Errorf("got %s and %v, want %s", shown.Message, shown.Details, c[2])
		}
		if stored.Details.Get("reason") != c[1] {
			t.Errorf("the stored delivery has changed to %v", stored.Details)
		}
	}
}
