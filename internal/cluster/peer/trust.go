package peer

import "crypto/x509"

// Trust says what a node with a valid certificate may do on its connections to this one.
type Trust int

// The levels of trust, from the highest.
const (
	Trusted  Trust = iota
	Stranger       // may greet and ping the peer service, and so ask to join or learn of its removal
	Removed        // likewise, but what it says of a later lineage does not count
	Refused        // gets no connection
)

// TrustFunc judges the verified certificate of the node with the id. The error says why it is not Trusted.
type TrustFunc func(id string, certificate *x509.Certificate) (Trust, error)

// trustIn returns how far the other end is trusted now, and an error if that rules out a connection of the kind.
func (c *Channel) trustIn(kind Kind, id string, presented []*x509.Certificate) (Trust, error) {
	if c.cfg.Certificates == nil || c.cfg.Trust == nil {
		return Trusted, nil
	}
	trust, why := c.cfg.Trust(id, presented[0])
	if kind == KindPeer && trust != Refused {
		return trust, nil
	}
	return trust, why
}

// Read closes a connection that the other end may no longer have, and drops what has arrived on it.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if _, refused := c.channel.trustIn(c.Kind, c.Other.Node, c.presented); refused != nil {
		_ = c.Close() // the refusal says more
		return 0, refused
	}
	return n, err
}

func (c *Conn) isTrusted() bool {
	trust, _ := c.channel.trustIn(c.Kind, c.Other.Node, c.presented)
	return trust == Trusted
}

// answerOutsider answers a caller that is not a member. It refuses everything but a ping, which it has to answer because a
// node learns of its removal only from a pong.
func (s *Service) answerOutsider(req *request, from hello) response {
	if req.Ping == nil {
		return response{Refused: "the caller is not a member of the cluster"}
	}
	s.callerStays(from)
	return response{Pong: new(s.cfg.State()), Removed: s.removed(from)}
}
