package days

import "fmt"

// firstFormulaSeed leaves the known seeds as they are.
const firstFormulaSeed = 500100

func (d *days) drawFormulas(r dice) {
	d.files.hasFormulas = d.seed >= firstFormulaSeed && r.oneIn(2)
}

// queueMetric returns the metric of a rule or an alarm on the source. The formula's limit is above any backlog, so the
// promises need no exception for it.
func (f *files) queueMetric(source string) string {
	if !f.hasFormulas {
		return fmt.Sprintf("{source: %s}", source)
	}
	return fmt.Sprintf(`{formula: "workers < most ? jobs : min(jobs, most * %d)", inputs: {jobs: {source: %s}, `+
		`workers: {source: group, name: desired}, most: {group: worker, source: group, name: max}}}`, 10*maxBacklog, source)
}

// cpuMetric returns the metric of the tracking rule.
func (f *files) cpuMetric() string {
	const cpu = "{source: provider, name: cpu_utilization}"
	if !f.hasFormulas {
		return cpu
	}
	return `{formula: "workers > 0 ? cpu : 0", inputs: {workers: {source: group, name: in_service}, cpu: ` + cpu + "}}, ceiling: 100"
}
