package autoscaling

// The sources that show what the service did. They can be queried, and a formula can read "group". A configured
// source with the same name takes their place.
const (
	MetricSourceGroup = "group"
	MetricSourceRule  = "rule"
)

// The metrics of the source "rule". Each follows a rule's id and a slash.
const (
	MetricLoad           = "load"
	MetricForecast       = "forecast"
	MetricRecommendation = "recommendation"
)

// HasLoad reports whether the evaluation of the rule has a value and a load.
func (s *RuleStatus) HasLoad(rule *Rule) bool { return s.State != RuleBlind && rule.Window == nil }

// StatusIn returns the status of the rule among those of its group, or nil if it has none.
func (r *Rule) StatusIn(statuses []RuleStatus) *RuleStatus {
	if !r.IsContinuous() || r.Disabled {
		return nil
	}
	for i := range statuses {
		if statuses[i].Rule == r.ID {
			return &statuses[i]
		}
	}
	return nil
}
