package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// maxOwnCertificates does not count ordered ones, which editors can cause.
const maxOwnCertificates = 5000

// SetCertificate creates or replaces a certificate of one's own.
func (o Operations) SetCertificate(tx *fsm.Tx, c *autoscaling.Certificate) (*autoscaling.Certificate, error) {
	own := func(yield func(*autoscaling.Certificate) bool) {
		for other := range tx.Certificates() {
			isCounted := other.IsOwn() && other.ID != c.ID
			if isCounted && !yield(other) {
				return
			}
		}
	}
	if err := checkLimit("certificates of your own", own, maxOwnCertificates); err != nil {
		return nil, err
	}
	tx.PutCertificate(c)
	return c, nil
}

// DeleteCertificate deletes a certificate, with its open order and its backoff.
func (o Operations) DeleteCertificate(tx *fsm.Tx, id string) error {
	if tx.Certificate(id) == nil {
		return notFound("certificates/" + id)
	}
	tx.DeleteCertificate(id)
	return nil
}
