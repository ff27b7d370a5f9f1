package report

import (
	"bytes"
	"encoding/xml"
	"image/color"
	"image/png"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// steady returns a week at a load of 3 with 4 instances.
func steady() *simulate.Series {
	const steps = 7 * 24 * 240
	return &simulate.Series{
		Start: autoscaling.TimeOf(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)), Step: 15 * time.Second,
		Load: slices.Repeat([]float64{3}, steps), Serving: slices.Repeat([]int32{4}, steps),
	}
}

func written(t *testing.T, s *simulate.Series, name string) []byte {
	t.Helper()
	r := Report{
		Notes: []string{"<i>.csv"}, Table: [][]string{{"CANDIDATE", "MAX"}, {"<script>.yaml", "4"}},
		Results: []simulate.Result{{Series: s}}, Skip: time.Hour,
	}
	var b bytes.Buffer
	if err := r.Write(&b, name); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestAMomentNeitherHidesNorInventsAnOverload(t *testing.T) {
	s := &simulate.Series{
		Step: time.Second, Load: []float64{1, 9, 2, 9, 3, 4, math.NaN(), 1, math.NaN(), math.NaN()}, Serving: []int32{2, 10, 1, 10, 1, 3, 2, 2, 2, 2},
	}
	got := moments(s, 5)
	if want := []moment{{0, 2, 9, 10}, {2, 4, 2, 1}, {4, 6, 3, 1}, {6, 8, 1, 2}}; !slices.Equal(got[:4], want) || !math.IsNaN(got[4].load) {
		t.Errorf("got %v, want %v and a gap", got, want)
	}
}

func TestOneOverloadedStepOfAWeekIsVisible(t *testing.T) {
	// The legend is red too, but is in the left half.
	red := func(s *simulate.Series) (pixels int) {
		picture, err := png.Decode(bytes.NewReader(written(t, s, "r.PNG")))
		if err != nil {
			t.Fatal(err)
		}
		size := picture.Bounds().Max
		for x := size.X / 2; x < size.X; x++ {
			for y := range size.Y / 3 {
				if c := color.RGBAModel.Convert(picture.At(x, y)).(color.RGBA); c.R > 200 && c.G < 120 {
					pixels++
				}
			}
		}
		return pixels
	}
	s := steady()
	before := red(s)
	s.Load[30_000] = 4.01
	if after := red(s); before > 0 || after == 0 {
		t.Errorf("%d red pixels without overload, %d with it", before, after)
	}
}

func TestPagesAndPicturesAreSelfContainedAndRepeatable(t *testing.T) {
	s := steady()
	s.Load[0], s.Load[100] = math.NaN(), 9
	for _, name := range []string{"r.html", "r.svg"} {
		content := written(t, s, name)
		for _, unwanted := range []string{"<script", "<i>", "src=", "href=", "url(", "NaN"} {
			if bytes.Contains(content, []byte(unwanted)) {
				t.Errorf("%s contains %s", name, unwanted)
			}
		}
		if !strings.Contains(string(content), "&lt;script&gt;.yaml: max 4") || !bytes.Equal(content, written(t, s, name)) {
			t.Errorf("%s lacks the title, or differs from run to run", name)
		}
	}
	if err := xml.Unmarshal(written(t, s, "r.svg"), new(struct{})); err != nil {
		t.Error(err)
	}
}

func TestAnyFileNameGivesAWellFormedPicture(t *testing.T) {
	for _, name := range []string{"a\x1b[2J", "a\xff", "a\uffff", "a\x00"} {
		r := Report{
			Notes: []string{name}, Table: [][]string{{"CANDIDATE"}, {name}}, Results: []simulate.Result{{Series: steady()}},
		}
		var b bytes.Buffer
		if err := r.Write(&b, "r.svg"); err != nil {
			t.Fatal(err)
		}
		if err := xml.Unmarshal(b.Bytes(), new(struct{})); err != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
}
