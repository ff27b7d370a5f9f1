package peer

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
)

// hostQuestion asks whether the other node reaches a host's engine. It travels in a ping: a node that does not know it
// ignores it there, but would close the connection on a request of an unknown kind.
type hostQuestion struct {
	Provider string `cbor:"1,keyasint"`
	Host     string `cbor:"2,keyasint"`
}

// AskAboutHost asks another node whether it reaches the engine of a host. An error means that the node does not
// respond.
func (s *Service) AskAboutHost(ctx context.Context, id, provider, host string) (autoscaling.Reach, error) {
	question := &ping{Withheld: true, Host: &hostQuestion{Provider: provider, Host: host}}
	res, err := s.call(ctx, id, s.paced(pingTimeout), &request{Ping: question})
	if err != nil {
		return autoscaling.ReachUnknown, err
	}
	return res.Reach, nil
}

func (s *Service) answerAboutHost(q *hostQuestion) autoscaling.Reach {
	if q == nil || s.cfg.Reach == nil {
		return autoscaling.ReachUnknown
	}
	return s.cfg.Reach(q.Provider, q.Host)
}
