package peer

import (
	"errors"
	"fmt"
	"io"
)

// target is the node that a client means to reach. An empty id means any node.
type target struct{ id, address string }

func (c *Channel) opening(kind Kind) *opening {
	return &opening{Version: protocolVersion, Oldest: oldestProtocol, Kind: kind, Identity: c.cfg.Identity()}
}

// proveAsClient runs the client's side. The client sends the first opening and
// the first proof: any process can connect to a server, and a proof can be tried
// offline against guessed secrets.
func (c *Channel) proveAsClient(conn tunnel, kind Kind, to target) (Identity, error) {
	t := transcript{exporter: conn.exporter}
	var err error
	if t.client, err = sendHandshake(conn, c.opening(kind)); err != nil {
		return Identity{}, err
	}
	var theirs opening
	if t.server, err = receiveHandshake(conn, &theirs); err != nil {
		return Identity{}, err
	}
	if err := theirs.check(); err != nil {
		return Identity{}, &RefusedError{Sentence: err.Error()}
	}
	if err := c.checkCertificate(conn, theirs.Identity.Node); err != nil {
		return Identity{}, tell(conn, verdict{}, err)
	}
	if _, err := sendHandshake(conn, &verdict{Proof: t.prove(c.cfg.Secrets.all()[0], asClient)}); err != nil {
		return Identity{}, err
	}
	var v verdict
	if _, err := receiveHandshake(conn, &v); err != nil {
		return Identity{}, err
	}
	switch {
	case !t.proved(c.cfg.Secrets, asServer, v.Proof):
		if v.Refused != "" {
			return Identity{}, refusedf("%s refuses this node: %s", to.address, v.Refused)
		}
		return Identity{}, refusedf("%s did not prove that it knows the cluster's secret: cluster-secret must be the same on all nodes", to.address)
	case v.Refused != "":
		c.met(theirs.Identity, false)
		return Identity{}, refusedf("%s", v.Refused)
	}
	err = c.judge(conn, kind, theirs.Identity)
	if to.id != "" && theirs.Identity.Node != to.id {
		err = fmt.Errorf("node %q is expected at %s, and node %q is there", to.id, to.address, theirs.Identity.Node)
	}
	return theirs.Identity, tell(conn, verdict{}, err)
}

func (c *Channel) proveAsServer(conn tunnel) (Kind, Identity, error) {
	t := transcript{exporter: conn.exporter}
	var err error
	var theirs opening
	if t.client, err = receiveHandshake(conn, &theirs); err != nil {
		return 0, Identity{}, err
	}
	// An invalid opening is refused only with the verdict, after this side's
	// opening, so that the other end learns why.
	unfit := theirs.check()
	if t.server, err = sendHandshake(conn, c.opening(theirs.Kind)); err != nil {
		return 0, Identity{}, err
	}
	var v verdict
	if _, err := receiveHandshake(conn, &v); err != nil {
		return 0, Identity{}, err
	}
	if v.Refused != "" { // by an end that has proved nothing yet
		return 0, Identity{}, refusedf("the other end refuses this node: %s", v.Refused)
	}
	if !t.proved(c.cfg.Secrets, asClient, v.Proof) {
		return 0, Identity{}, tell(conn, verdict{}, errors.New("the cluster's secret is another one here: cluster-secret must be the same on all nodes"))
	}
	if unfit == nil {
		unfit = c.checkCertificate(conn, theirs.Identity.Node)
	}
	if unfit == nil {
		unfit = c.judge(conn, theirs.Kind, theirs.Identity)
	}
	proof := t.prove(c.cfg.Secrets.all()[0], asServer)
	if err := tell(conn, verdict{Proof: proof}, unfit); err != nil {
		return 0, Identity{}, err
	}
	var last verdict
	if _, err := receiveHandshake(conn, &last); err != nil {
		return 0, Identity{}, err
	}
	if last.Refused != "" {
		return 0, Identity{}, refusedf("%s", last.Refused)
	}
	return theirs.Kind, theirs.Identity, nil
}

// judge decides whether to accept an identity that has been proved.
func (c *Channel) judge(conn tunnel, kind Kind, other Identity) error {
	trust, err := c.trustIn(kind, other.Node, conn.presented)
	c.met(other, trust == Removed || trust == Refused)
	if err != nil {
		return err
	}
	if own := c.cfg.Identity(); kind == KindRaft && own.Node == other.Node {
		return fmt.Errorf("node id %q is in use by two processes", other.Node)
	}
	return c.cfg.Accept(kind, other)
}

func (c *Channel) met(other Identity, isFormer bool) {
	if c.cfg.Met != nil {
		c.cfg.Met(other, isFormer)
	}
}

// tell sends the verdict. If refused is not nil, the verdict carries its text,
// and tell returns a RefusedError.
func tell(conn io.Writer, v verdict, refused error) error {
	if refused != nil {
		v.Refused = refusal(refused.Error())
	}
	if _, err := sendHandshake(conn, &v); err != nil {
		return err
	}
	if refused != nil {
		return &RefusedError{Sentence: v.Refused}
	}
	return nil
}
