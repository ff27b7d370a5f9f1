package hetznertest

import (
	"cmp"
	"net/http"
	"strconv"
	"time"
)

// metrics serves the series "cpu", which has no points from before the server's first minute is over.
func (a *API) metrics(r *http.Request, s *Server) (int, object) {
	start, badStart := time.Parse(time.RFC3339, r.FormValue("start"))
	end, badEnd := time.Parse(time.RFC3339, r.FormValue("end"))
	step, badStep := time.ParseDuration(r.FormValue("step") + "s")
	if cmp.Or(badStart, badEnd, badStep) != nil || step <= 0 || r.FormValue("type") != "cpu" {
		return refuse(http.StatusUnprocessableEntity, "invalid_input", "the fake needs type=cpu, start, end and step")
	}
	s.MetricRequests++
	values := [][]any{}
	for at := start; !at.After(end); at = at.Add(step) {
		if a.project.CPU != nil && at.Sub(s.Created) >= time.Minute {
			values = append(values, []any{at.Unix(), strconv.FormatFloat(a.project.CPU(s, at), 'f', -1, 64)})
		}
	}
	return http.StatusOK, object{"metrics": object{
		"start": start, "end": end, "step": step.Seconds(), "time_series": object{"cpu": object{"values": values}},
	}}
}
