package hetznertest

import (
	"cmp"
	"net/http"
	"strconv"
	"time"
)

// metrics serves the series of the CPU and the network, which have no points from before the server's first minute is over.
func (a *API) metrics(r *http.Request, s *Server) (int, object) {
	start, badStart := time.Parse(time.RFC3339, r.FormValue("start"))
	end, badEnd := time.Parse(time.RFC3339, r.FormValue("end"))
	step, badStep := time.ParseDuration(r.FormValue("step") + "s")
	if cmp.Or(badStart, badEnd, badStep) != nil || step <= 0 || r.FormValue("type") == "" {
		return refuse(http.StatusUnprocessableEntity, "invalid_input", "the fake needs type, start, end and step")
	}
	s.MetricRequests++
	points := func(value func(*Server, time.Time) float64) object {
		values := [][]any{}
		for at := start; !at.After(end); at = at.Add(step) {
			if value != nil && at.Sub(s.Created) >= time.Minute {
				values = append(values, []any{at.Unix(), strconv.FormatFloat(value(s, at), 'f', -1, 64)})
			}
		}
		return object{"values": values}
	}
	series := object{}
	if allows(r, "type", "cpu") {
		series["cpu"] = points(a.project.CPU)
	}
	if allows(r, "type", "network") {
		series["network.0.bandwidth.in"] = points(a.project.NetworkIn)
		series["network.0.bandwidth.out"] = points(a.project.NetworkOut)
	}
	return http.StatusOK, object{"metrics": object{"start": start, "end": end, "step": step.Seconds(), "time_series": series}}
}
