package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

const maxCertificates = 5000 // from which on no caller can add one

// SetCertificate creates or replaces a certificate of one's own.
func (o Operations) SetCertificate(tx *fsm.Tx, c *autoscaling.Certificate) (*autoscaling.Certificate, error) {
	if err := needLevel(tx.Reader, 3, "a certificate"); err != nil {
		return nil, err
	}
	if err := checkLimit("certificates", tx.Certificates(), maxCertificates); err != nil && tx.Certificate(c.ID) == nil {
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
