package main

import (
	"bytes"
	"image/color"
	"io"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Lengths in points.
const (
	width       vg.Length = 620
	panelHeight vg.Length = 240
	legendWidth vg.Length = 135
	margin      vg.Length = 10
)

// panel is the plot of one kind of load.
type panel struct{ load, title, harm string }

var (
	panels = []panel{
		{"queue", "Workers of a queue", "mean wait, s"},
		{"cpu", "CPU, in a rule's first hour", "unserved load, %"},
	}

	// These colours can be told apart with any colour vision.
	asColor  = color.RGBA{0x00, 0x5a, 0xb5, 0xff}
	hpaColor = color.RGBA{0xdc, 0x32, 0x20, 0xff}

	shapes = []draw.GlyphDrawer{
		draw.CircleGlyph{}, draw.BoxGlyph{}, draw.PyramidGlyph{}, draw.RingGlyph{}, draw.SquareGlyph{}, draw.TriangleGlyph{}, draw.CrossGlyph{},
	}
)

func drawPicture(out io.Writer, all []scores) error {
	plot.DefaultFont = font.Font{Typeface: "Liberation", Variant: "Sans"}
	canvas := vgsvg.New(width, vg.Length(len(panels))*panelHeight)
	c := draw.New(canvas)
	c.SetColor(color.White)
	c.Fill(c.Path())
	for _, p := range panels {
		c.Min.Y = c.Max.Y - panelHeight
		if err := p.draw(draw.Crop(c, margin, -margin, margin, -margin), all); err != nil {
			return err
		}
		c.Max.Y = c.Min.Y
	}
	var written bytes.Buffer
	if _, err := canvas.WriteTo(&written); err != nil {
		return err
	}
	// Arial has the metrics of the font that the layout assumes.
	_, err := io.WriteString(out, strings.ReplaceAll(written.String(), "Liberation Sans;", "Liberation Sans,Arial,sans-serif;"))
	return err
}

// draw draws a point for the means of each scaler, and the legend beside them.
func (p panel) draw(c draw.Canvas, all []scores) error {
	chart := plot.New()
	chart.Title.Text = p.title
	chart.X.Label.Text = "cost, instance-hours"
	chart.Y.Label.Text = p.harm
	chart.Y.Min = 0
	grid := plotter.NewGrid()
	grid.Horizontal.Color = color.Gray{0xe4}
	grid.Vertical.Color = grid.Horizontal.Color
	chart.Add(grid)
	legend := plot.NewLegend()
	legend.Top = true
	legend.Left = true
	legend.Padding = 3
	legend.TextStyle.Font.Size = 10
	for _, tint := range []color.RGBA{asColor, hpaColor} {
		drawn := 0
		for _, s := range all {
			if s.Load != p.load || s.IsAS != (tint == asColor) {
				continue
			}
			point, err := plotter.NewScatter(plotter.XYs{{X: mean(s.Costs) / 3600, Y: mean(s.Harms)}})
			if err != nil {
				return err
			}
			point.GlyphStyle = draw.GlyphStyle{Color: tint, Radius: 4, Shape: shapes[drawn%len(shapes)]}
			chart.Add(point)
			legend.Add(s.Scaler, point)
			drawn++
		}
	}
	chart.Draw(draw.Crop(c, 0, -legendWidth-margin, 0, 0))
	legend.Draw(draw.Crop(c, c.Size().X-legendWidth, 0, 0, -2*margin))
	return nil
}

func mean(values []float64) (m float64) {
	for _, v := range values {
		m += v / float64(len(values))
	}
	return m
}
