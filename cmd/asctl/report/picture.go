package report

import (
	"image/color"
	"math"
	"strconv"
	"strings"
	"time"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/simulate"
)

// Lengths in points.
const (
	pictureWidth vg.Length = 800
	panelHeight  vg.Length = 200
	lineHeight   vg.Length = 15
	margin       vg.Length = 12
)

// These colours can be told apart with any colour vision.
var (
	loadColor     = color.Gray{0xb8}
	servingColor  = color.RGBA{0x00, 0x5a, 0xb5, 0xff}
	overloadColor = color.RGBA{0xdc, 0x32, 0x20, 0xff}
	leadInColor   = color.RGBA{0xfb, 0xf3, 0xdc, 0xff}
	gridColor     = color.Gray{0xe4}
)

func sans(size vg.Length) font.Font {
	return font.Font{Typeface: "Liberation", Variant: "Sans", Size: size}
}

func (r Report) size() (width, height vg.Length) {
	return pictureWidth, 2*margin + vg.Length(len(r.Notes)+1)*lineHeight + vg.Length(len(r.Results))*panelHeight
}

// draw draws the notes, the legend, and a panel for each result. All panels have the same scales.
func (r Report) draw(canvas vg.CanvasSizer) {
	c := draw.New(canvas)
	c.SetColor(color.White)
	c.Fill(c.Path())
	c = draw.Crop(c, margin, -2*margin, margin, -margin)
	style := text.Style{Color: color.Black, Font: sans(10), YAlign: draw.YTop, Handler: plot.DefaultTextHandler}
	for _, note := range r.Notes {
		c.FillText(style, vg.Point{X: c.Min.X, Y: c.Max.Y}, output.Label(note))
		c.Max.Y -= lineHeight
	}
	r.drawLegend(c, style)
	c.Max.Y -= lineHeight

	highest := 1.0
	all := make([][]moment, len(r.Results))
	for i, result := range r.Results {
		all[i] = moments(result.Series, maxMoments)
		for _, m := range all[i] {
			if highest = max(highest, m.serving); m.load > highest {
				highest = m.load
			}
		}
	}
	for i, result := range r.Results {
		c.Min.Y = c.Max.Y - panelHeight
		p := newPanel(r.title(i), result.Series, highest)
		p.Add(curves{moments: all[i], scoredFrom: p.X.Min + r.Skip.Seconds()})
		p.Draw(draw.Crop(c, 0, 0, 0, -margin))
		c.Max.Y = c.Min.Y
	}
}

func (r Report) drawLegend(c draw.Canvas, style text.Style) {
	labels := []string{"load, in instances at 100%", "instances serving", "overload"}
	if r.Skip > 0 {
		labels = append(labels, "not scored")
	}
	at := vg.Point{X: c.Min.X, Y: c.Max.Y}
	for i, label := range labels {
		c.SetColor([]color.Color{loadColor, servingColor, overloadColor, leadInColor}[i])
		c.Fill(vg.Rectangle{Min: at.Add(vg.Point{Y: -10}), Max: at.Add(vg.Point{X: 14, Y: -2})}.Path())
		c.FillText(style, at.Add(vg.Point{X: 18}), label)
		at.X += style.Width(label) + 34
	}
}

// title returns a row of the table as a line.
func (r Report) title(result int) string {
	row := r.Table[result+1]
	var scores []string
	for i, cell := range row[1:] {
		if cell != "" {
			scores = append(scores, strings.ToLower(r.Table[0][i+1])+" "+cell)
		}
	}
	return output.Label(row[0]) + ": " + strings.Join(scores, ", ")
}

// newPanel returns a plot whose x is Unix seconds.
func newPanel(title string, s *simulate.Series, highest float64) *plot.Plot {
	p := plot.New()
	p.Title.Text, p.Title.TextStyle.Font, p.Title.Padding = title, sans(11), 4
	p.X.Min = secondsAt(s, 0)
	p.X.Max = secondsAt(s, len(s.Load))
	p.Y.Min, p.Y.Max = 0, 1.08*highest
	p.X.Tick.Marker, p.Y.Tick.Marker, p.X.Padding, p.Y.Padding = plot.TickerFunc(timeTicks), plot.TickerFunc(countTicks), 0, 0
	p.X.Tick.Label.Font, p.Y.Tick.Label.Font = sans(9), sans(9)
	p.Y.Label.Text, p.Y.Label.TextStyle.Font = "instances", sans(9)
	return p
}

func secondsAt(s *simulate.Series, step int) float64 {
	return float64(s.Start.Add(time.Duration(step)*s.Step)) / 1e6
}

const (
	maxTicks = 12
	day      = 24 * time.Hour
)

// timeTicks returns ticks at round times of UTC.
func timeTicks(from, to float64) []plot.Tick {
	var step time.Duration
	for _, step = range []time.Duration{
		time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
		day, 2 * day, 7 * day, 14 * day, 35 * day,
	} {
		if (to-from)/step.Seconds() <= maxTicks {
			break
		}
	}
	var ticks []plot.Tick
	for at := math.Ceil(from/step.Seconds()) * step.Seconds(); at <= to; at += step.Seconds() {
		t, layout := time.Unix(int64(at), 0).UTC(), "15:04"
		if t.Truncate(day).Equal(t) {
			layout = "Mon Jan 2"
		}
		ticks = append(ticks, plot.Tick{Value: at, Label: t.Format(layout)})
	}
	return ticks
}

// countTicks returns up to seven ticks at round integers from 0.
func countTicks(_, to float64) []plot.Tick {
	step := 1.0
	for i := 0; to/step > 6; i++ {
		step *= []float64{2, 2.5, 2}[i%3]
	}
	var ticks []plot.Tick
	for at := 0.0; at <= to; at += step {
		ticks = append(ticks, plot.Tick{Value: at, Label: strconv.FormatFloat(at, 'f', 0, 64)})
	}
	return ticks
}
