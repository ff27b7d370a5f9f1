package server

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/trust/secret"
)

func TestTheClustersOwnKeysFollowTheMasterKey(t *testing.T) {
	keys, w, old, next := new(secret.Keyring), controltest.New(), secret.NewKey(), secret.NewKey()
	seal := func(name, value string) autoscaling.CertificateKey {
		sealed, _ := keys.Seal(name, []byte(value))
		return autoscaling.CertificateKey{KeyID: sealed.KeyID, Sealed: sealed.Box}
	}
	keys.Set(old)
	w.Write(func(tx *fsm.Tx) {
		c, ssh := *tx.Cluster(), seal("public", "key")
		c.SSHKey = &autoscaling.SSHKey{Public: "public", KeyID: ssh.KeyID, Sealed: ssh.Sealed}
		tx.PutCluster(&c)
		tx.PutACMEAccount(&autoscaling.ACMEAccount{Directory: "d", Key: seal("d", "key")})
		tx.PutCertificate(&autoscaling.Certificate{ID: "kept", Key: seal("certificates/kept", "key")})
		tx.PutCertificate(&autoscaling.Certificate{ID: "renewed", Key: seal("certificates/renewed", "earlier")})
		tx.PutCertificate(&autoscaling.Certificate{ID: "ordered.test"})
	})
	keys.Set(next + "\n" + old)
	changes := resealed(w.Machine.View().Reader, keys, keys.IDs()[0])
	w.Write(func(tx *fsm.Tx) {
		tx.PutCertificate(&autoscaling.Certificate{ID: "renewed", Key: seal("certificates/renewed", "key")})
	})
	for _, change := range changes {
		w.Write(change)
	}
	v := w.Machine.View()
	if again := resealed(v.Reader, keys, keys.IDs()[0]); again != nil {
		t.Errorf("%d changes are left", len(again))
	}
	keys.Set(next)
	if used := v.MasterKeysInUse(); !slices.Equal(used, keys.IDs()) {
		t.Errorf("master keys in use: %q", used)
	}
	for name, key := range map[string]autoscaling.CertificateKey{
		"public": {KeyID: v.Cluster().SSHKey.KeyID, Sealed: v.Cluster().SSHKey.Sealed}, "d": v.ACMEAccount("d").Key,
		"certificates/kept": v.Certificate("kept").Key, "certificates/renewed": v.Certificate("renewed").Key,
	} {
		if plain, err := keys.Open(name, key.KeyID, key.Sealed); plain != "key" {
			t.Errorf("%s: %q, %v", name, plain, err)
		}
	}
}
