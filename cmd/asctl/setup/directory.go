package setup

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/internal/providers/configfile"
	"github.com/asctl/as/internal/trust/certs"
	"github.com/asctl/as/internal/trust/pki"
	"github.com/asctl/as/internal/trust/secret"
)

// The files in the directory of a cluster.
const (
	authorityFile    = "ca.pem"
	authorityKeyFile = "ca-key.pem"
	masterKeyFile    = "master-key"
	adminFile        = "admin.pem"
	adminKeyFile     = "admin-key.pem"
	settingsFile     = "asserver.yaml"
	acmeFile         = "acme.yaml"
	// retiredFile has the certificates of the authorities that were replaced. No node gets it.
	retiredFile = "retired-ca.pem"
	// clusterFile has the defaults with which the cluster was created, and the flags of its front door.
	clusterFile = "cluster.yaml"
	// nodesFile has the name by which asctl reaches each node. It exists once the cluster has had a leader.
	nodesFile = "nodes.yaml"
)

// directory is the path of a cluster's directory on the user's computer.
type directory string

func (d directory) path(name string) string { return filepath.Join(string(d), name) }

// read returns nil for a file that does not exist.
func (d directory) read(name string) ([]byte, error) {
	content, err := os.ReadFile(d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}

func (d directory) write(name string, content []byte) error {
	return archive.WriteFile(d.path(name), func(to io.Writer) error {
		_, err := to.Write(content)
		return err
	})
}

// remove deletes a file if it exists.
func (d directory) remove(name string) error {
	if err := os.Remove(d.path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (d directory) readYAML(name string, to any) error {
	text, err := d.read(name)
	if err = cmp.Or(err, yaml.Unmarshal(text, to)); err != nil {
		return fmt.Errorf("%s: %w", d.path(name), err)
	}
	return nil
}

// readWholeYAML is readYAML for a file of which nothing may be ignored, such as a mistyped key.
func (d directory) readWholeYAML(name string, to any) error {
	text, err := d.read(name)
	if text == nil || err != nil {
		return err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	switch err = cmp.Or(configfile.CheckOneDocument(text), decoder.Decode(to)); {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF):
		err = errors.New("the file is empty: put it back from your copy of the directory, or remove it")
	case bytes.Contains(text, []byte("```")):
		err = fmt.Errorf("%w (remove the lines with ```)", err)
	}
	return fmt.Errorf("%s: %w", d.path(name), configfile.NameInvisible(err, text))
}

func (d directory) writeYAML(name string, value any) error {
	text, err := yaml.Marshal(value)
	if err != nil {
		return err
	}
	return d.write(name, text)
}

// shared returns the files that all nodes get, by name. Both are nil before the authority is created.
func (d directory) shared() (map[string][]byte, error) {
	authority, err := d.read(authorityFile)
	files := map[string][]byte{authorityFile: authority, masterKeyFile: nil}
	if authority == nil {
		return files, err
	}
	if files[masterKeyFile], err = os.ReadFile(d.path(masterKeyFile)); err != nil {
		return nil, fmt.Errorf("%w: put it back from your backup, or from /etc/as of a node", err)
	}
	return files, nil
}

// createAuthority creates the authority, and a master key and the records of a new cluster unless the user has put them
// there. ca.pem comes last, since it shows that all of this is done.
func (d directory) createAuthority(cluster string) error {
	if err := cmp.Or(os.MkdirAll(string(d), 0o700), os.Chmod(string(d), 0o700)); err != nil {
		return err
	}
	if _, err := os.Stat(d.path(masterKeyFile)); errors.Is(err, fs.ErrNotExist) {
		if err := d.write(masterKeyFile, []byte(secret.NewKey()+"\n")); err != nil {
			return err
		}
	}
	if _, err := os.Stat(d.path(clusterFile)); errors.Is(err, fs.ErrNotExist) {
		if err := d.writeYAML(clusterFile, newClusterRecord()); err != nil {
			return err
		}
	}
	if _, err := os.Stat(d.path(portsFile)); errors.Is(err, fs.ErrNotExist) {
		if err := d.writeYAML(portsFile, portsSetting{Private: true}); err != nil {
			return err
		}
	}
	p, err := d.newPair("ca", func(to string) (string, error) { return pki.Init(to, cluster, time.Now()) })
	if err != nil {
		return err
	}
	return d.writePair(p, authorityFile, authorityKeyFile)
}

// pair is a certificate and its key, as PEM.
type pair struct{ certificate, key []byte }

// newPair returns the pair that a function of pki writes. pki replaces no file, so it gets an empty directory.
func (d directory) newPair(name string, write func(to string) (string, error)) (p pair, err error) {
	to, err := os.MkdirTemp(string(d), ".new")
	if err != nil {
		return p, err
	}
	defer os.RemoveAll(to)
	if _, err := write(to); err != nil {
		return p, err
	}
	if p.key, err = directory(to).read(name + "-key.pem"); err != nil {
		return p, err
	}
	p.certificate, err = directory(to).read(name + ".pem")
	return p, err
}

func (d directory) writePair(p pair, certificateFile, keyFile string) error {
	if err := d.write(keyFile, p.key); err != nil {
		return err
	}
	return d.write(certificateFile, p.certificate)
}

// issueNode returns a new pair of a node, and keeps no copy.
func (d directory) issueNode(by *pki.Authority, id string, names []string) (pair, error) {
	return d.newPair(id, func(to string) (string, error) { return by.Into(to).IssueNode(id, names, time.Now()) })
}

// issueAdmin returns a new pair of the administrator, and keeps no copy.
func (d directory) issueAdmin(by *pki.Authority) (pair, error) {
	all, _ := autoscaling.ParseGrant("admin@*")
	return d.newPair("admin", func(to string) (string, error) {
		return by.Into(to).IssueClient("admin", []autoscaling.Grant{all}, time.Now())
	})
}

func (d directory) adminIsDue(trusted pki.Bundle) bool {
	admin, err := certs.LoadPair(d.path(adminFile), d.path(adminKeyFile))
	return err != nil || inLastThird(admin.Leaf) || !trusted.HasSigned(bundleIn(d.path(adminFile)))
}

func (d directory) adminFiles() client.TLSFiles {
	return client.TLSFiles{Authority: d.path(authorityFile), Certificate: d.path(adminFile), Key: d.path(adminKeyFile)}
}

func inLastThird(c *x509.Certificate) bool {
	return time.Until(c.NotAfter) < c.NotAfter.Sub(c.NotBefore)/3
}
