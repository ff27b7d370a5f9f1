package providers

// StatusOfInstances combines the statuses of targets into one for each instance. An instance is as healthy as the worst
// of its targets that get new traffic, and its requests are counted together.
func StatusOfInstances(targets []TargetStatus) []TargetStatus {
	var instances []TargetStatus
	places := make(map[string]int, len(targets))
	for _, t := range targets {
		n, known := places[t.Instance]
		if !known {
			places[t.Instance] = len(instances)
			instances = append(instances, t)
			continue
		}
		i := &instances[n]
		i.OpenRequests += t.OpenRequests
		i.Redirected = i.Redirected || t.Redirected
		if i.Drain && !t.Drain || i.Drain == t.Drain && t.Health.WorseThan(i.Health) {
			i.Health, i.Message, i.Drain = t.Health, t.Message, t.Drain
		}
	}
	return instances
}

var healthRank = map[TargetHealth]int{TargetUnhealthy: 1, TargetUnknown: 2, TargetHealthy: 3}

// WorseThan orders what several checks find about one instance.
func (h TargetHealth) WorseThan(other TargetHealth) bool { return healthRank[h] < healthRank[other] }
