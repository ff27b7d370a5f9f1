package simulate

import "time"

type eventKind uint8

const (
	responded eventKind = iota
	testStalled
	testEnded
)

// event is something that will happen between a balancer and an instance.
type event struct {
	at      time.Duration
	target  *target
	request request // that is responded to
	kind    eventKind
}

// events is a binary heap, with the earliest event first. container/heap would allocate for each of them.
type events []event

func (h *events) push(e event) {
	*h = append(*h, e)
	all := *h
	n := len(all) - 1
	for n > 0 && e.at < all[(n-1)/2].at {
		all[n] = all[(n-1)/2]
		n = (n - 1) / 2
	}
	all[n] = e
}

func (h *events) pop() event {
	all := *h
	first := all[0]
	size := len(all) - 1
	last := &all[size]
	n := 0
	for child := 1; child < size; child = 2*n + 1 {
		if child+1 < size && all[child+1].at < all[child].at {
			child++
		}
		if last.at <= all[child].at {
			break
		}
		all[n] = all[child]
		n = child
	}
	all[n] = *last
	*h = all[:size]
	return first
}
