package main

import (
	"fmt"
	"strings"
)

// The picture has two panels side by side, in pixels.
const (
	width       = 900
	height      = 270
	panelWidth  = 390
	panelHeight = 170
	panelTop    = 55
	leftPanel   = 45
	rightPanel  = 495

	highestRate = 60 // requests a second, at a panel's top

	servedColor = "#8fc1e3"
	failedColor = "#d1495b"
)

func picture(without, with *series) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d"`, width, height)
	b.WriteString(` font-family="Helvetica, Arial, sans-serif" font-size="13" text-anchor="middle" fill="#222222">` + "\n")
	b.WriteString("<title>Requests that are served and that fail when the load jumps tenfold</title>\n")
	fmt.Fprintf(&b, `<rect width="%d" height="%d" fill="#ffffff"/>`+"\n", width, height)
	panel{&b, leftPanel}.draw("Without the queue", without)
	panel{&b, rightPanel}.draw("With the queue", with)
	b.WriteString("</svg>\n")
	return b.String()
}

type panel struct {
	out  *strings.Builder
	left float64
}

func (p panel) x(second int) float64 {
	return p.left + panelWidth*float64(second-firstSecond)/(lastSecond-firstSecond)
}

func (p panel) y(rate float64) float64 { return panelTop + panelHeight*(1-rate/highestRate) }

func (p panel) draw(title string, s *series) {
	middle := p.left + panelWidth/2
	p.text(middle, 18, `<tspan font-weight="bold" font-size="15">`+title+"</tspan>")
	p.text(middle, 38, fmt.Sprintf(`requests a second: <tspan fill="%s">■</tspan> served <tspan fill="%s">■</tspan> failed`,
		servedColor, failedColor))
	p.area(&s.offered, failedColor) // what the served ones do not cover has failed
	p.area(&s.served, servedColor)
	for rate := 0; rate <= highestRate; rate += 20 {
		p.text(p.left-16, p.y(float64(rate))+4, fmt.Sprint(rate))
	}
	for second := 0; second < lastSecond; second += 30 {
		p.text(p.x(second), p.y(0)+17, fmt.Sprint(second))
	}
	p.text(middle, p.y(0)+36, "seconds since the load jumped")
}

func (p panel) text(x, y float64, content string) {
	fmt.Fprintf(p.out, `<text x="%.0f" y="%.0f">%s</text>`+"\n", x, y, content)
}

func (p panel) area(rates *[points]float64, color string) {
	fmt.Fprintf(p.out, `<path fill="%s" d="M%.0f %.0f`, color, p.left, p.y(0))
	for n, rate := range rates {
		fmt.Fprintf(p.out, "V%.0fH%.0f", p.y(rate), p.x(firstSecond+(n+1)*step))
	}
	fmt.Fprintf(p.out, `V%.0fz"/>`+"\n", p.y(0))
}
