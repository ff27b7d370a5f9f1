package output

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/encoding/protojson"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var invisibleTexts = map[string]string{
	"a\u202eb":           `a\u202eb`,
	"שלום\u202eב":        `שלום\u202eב`,
	"\u2066a\u2069":      `\u2066a\u2069`,
	"ad\u200bmin\u200f":  `ad\u200bmin\u200f`,
	"é\u200d\u00ad":      `é\u200d\u00ad`,
	"a\ufeff\u3164":      `a\ufeff\u3164`,
	"a\u2028b":           `a\u2028b`,
	"a\U000e0041\ufe0f":  `a\U000e0041\ufe0f`,
	"a\\\u202e\n\"b\"\n": "a\\\\u202e\n\"b\"\n",
}

var ordinaryTexts = []string{
	"日本語", "Привет", "می\u200cخواهم", "क्\u200dष", "שלום\u200f!", "ไทย\u200bไทย", "\u0600١٢", "👩\u200d💻", "❤\ufe0f\u200d🔥", "1\ufe0f\u20e3",
}

func TestInvisibleCharactersAreEscapedAndScriptsAreNot(t *testing.T) {
	for text, want := range invisibleTexts {
		if got := Escape(text); got != want || Escape(got) != want {
			t.Errorf("%+q becomes %+q", text, got)
		}
	}
	for _, text := range ordinaryTexts {
		if Escape(text) != text || escapeJSON(text) != text {
			t.Errorf("%+q becomes %+q", text, Escape(text))
		}
	}
	if got := EscapeInvisible("\x1b[31m\u202e"); got != "\x1b[31m\\u202e" {
		t.Errorf("a colored text becomes %+q", got)
	}
}

func TestDocumentsShowInvisibleCharactersAndMeanTheSame(t *testing.T) {
	texts := append([]string{}, ordinaryTexts...)
	for text := range invisibleTexts {
		texts = append(texts, text)
	}
	for _, text := range texts {
		shown := map[string]string{}
		for _, format := range []string{Table, JSON, YAML} {
			var b strings.Builder
			m := &pb.Configuration{UserData: text, Labels: map[string]string{text: text}}
			if err := (Printer{Out: &b, Format: format}).One(m, []Column{Col("DATA", (*pb.Configuration).GetUserData)}); err != nil {
				t.Fatal(err)
			}
			shown[format] = b.String()
			if Escape(b.String()) != b.String() {
				t.Errorf("%s: %+q", format, b.String())
			}
		}
		var fromJSON pb.Configuration
		if err := protojson.Unmarshal([]byte(shown[JSON]), &fromJSON); err != nil || fromJSON.Labels[text] != text {
			t.Errorf("%+q reads back from %s: %v", text, shown[JSON], err)
		}
		var fromYAML struct{ Labels map[string]string }
		if err := yaml.Unmarshal([]byte(shown[YAML]), &fromYAML); err != nil || fromYAML.Labels[text] != text {
			t.Errorf("%+q reads back from %s: %v", text, shown[YAML], err)
		}
	}
}

func TestProgressEscapesWhatItWaitsFor(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		var b strings.Builder
		p := Progress{Out: &b, Terminal: terminal, Width: 120}
		p.Show("a\u202e", 1, 0, "b\u202e")
		p.ShowWaiting("a\u202e", 1, 0, "b\u202e", "c\u202e", "")
		if strings.Contains(b.String(), "\u202e") || !strings.Contains(b.String(), `c\u202e`) {
			t.Errorf("%+q", b.String())
		}
	}
}
