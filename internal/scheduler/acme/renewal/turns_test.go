package renewal

import (
	"fmt"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestRenewalsGoFirstAndNamespacesTakeTurns(t *testing.T) {
	fresh := func(name string) Call {
		return Call{Name: name, Namespace: name[:1], Orders: true, Share: autoscaling.UsualShare}
	}
	retry := fresh("a0")
	retry.Failing = true
	renewal := Call{Name: "z9", Namespace: "z", Orders: true, First: true}
	due := []Call{retry, fresh("a1"), fresh("a2"), fresh("b1"), fresh("b2"), fresh("c1"), renewal}
	logs := map[string]autoscaling.OrderLog{"": autoscaling.OrderLog{Limit: 300}.With("a", 1)}
	var names []string
	for _, c := range Admit(due, nil, logs) {
		names = append(names, c.Name)
	}
	if got := fmt.Sprint(names); got != "[z9 b1 c1 a1 b2 a2 a0]" {
		t.Error(got)
	}
}

func TestAllNamespacesTogetherStayWithinTheLimit(t *testing.T) {
	log := autoscaling.OrderLog{Limit: 300}
	var shares []int
	for _, namespace := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		before := len(log.Placed)
		call := Call{Name: "n", Namespace: namespace, Orders: true, Share: autoscaling.UsualShare}
		for range 300 {
			mayOrder := len(Admit([]Call{call}, nil, map[string]autoscaling.OrderLog{"": log})) == 1
			if mayOrder != (log.NextTurn(namespace, call.Share, 1) == 1) {
				t.Fatalf("after %d orders, NextTurn contradicts Admit", len(log.Placed))
			}
			if !mayOrder {
				break
			}
			log = log.With(namespace, 1)
		}
		shares = append(shares, len(log.Placed)-before)
	}
	if got := fmt.Sprint(shares); got != "[200 67 22 8 2 1 0]" {
		t.Error(got)
	}
}
