package explain

import "github.com/asctl/as/internal/autoscaling"

// StatusFindings returns the problems of the nodes, as one of them knows them.
func StatusFindings(s autoscaling.ClusterStatus) []Finding {
	var conditions []NodeCondition
	for _, c := range s.Conditions {
		conditions = append(conditions, NodeCondition{Condition: c})
	}
	for _, n := range s.Nodes {
		for _, c := range n.Conditions {
			conditions = append(conditions, NodeCondition{Node: n.ID, Condition: c})
		}
	}
	return ClusterFindings(conditions)
}
