package libvirt

import (
	"crypto/rand"
	"encoding/xml"
	"uuid"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
)

// domain is a domain as its definition says that it starts next time.
type domain struct {
	libvirt.Domain
	text string
	definition
	ownership
	marked bool // has marks of ours
}

// definition is what the provider reads of a domain's XML.
type definition struct {
	Title    string `xml:"title"` // the group, if the service created the domain
	Metadata struct {
		Elements []element `xml:",any"`
	} `xml:"metadata"`
	MemoryKiB  uint64 `xml:"memory"` // libvirt always returns this unit
	VCPUs      int    `xml:"vcpu"`
	Quota      int64  `xml:"cputune>quota"` // microseconds of each vCPU in each period of a tenth of a second
	NVRAM      string `xml:"os>nvram"`
	Interfaces []struct {
		MAC struct {
			Address string `xml:"address,attr"`
		} `xml:"mac"`
		Inbound struct {
			Average int `xml:"average,attr"` // kilobytes a second
		} `xml:"bandwidth>inbound"`
	} `xml:"devices>interface"`
}

func (d *domain) id() string { return uuid.UUID(d.UUID).String() }

// read reads a domain's definition. It returns nil if the domain is gone.
func (s *session) read(ref libvirt.Domain) (*domain, error) {
	text, err := s.rpc.DomainGetXMLDesc(ref, libvirt.DomainXMLInactive)
	if hasCode(err, libvirt.ErrNoDomain) {
		return nil, nil
	}
	if err != nil {
		return nil, s.failed(err, "read domain %s", ref.Name)
	}
	id := uuid.UUID(ref.UUID).String()
	s.mu.Lock()
	d := s.domains[id]
	s.mu.Unlock()
	if d != nil && d.text == text { // parsing costs more than reading
		return d, nil
	}
	d = &domain{Domain: ref, text: text}
	if err := xml.Unmarshal([]byte(text), &d.definition); err != nil {
		return nil, s.failed(err, "read domain %s", ref.Name)
	}
	marks := marksOf(d.Metadata.Elements)
	d.marked, d.ownership = len(marks) > 0, ownershipOf(marks)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.domains[id] = d
	return d, nil
}

func marksOf(elements []element) (marks []mark) {
	for _, e := range elements {
		if m, ours := e.mark(); ours {
			marks = append(marks, m)
		}
	}
	return marks
}

// find returns the domain with that name, or nil.
func (s *session) find(name string) (*domain, error) {
	ref, err := s.rpc.DomainLookupByName(name)
	return s.found(ref, err, name)
}

// findUUID returns the domain with that UUID, or nil.
func (s *session) findUUID(text string) (*domain, error) {
	id, err := uuid.Parse(text)
	if err != nil {
		return nil, nil
	}
	ref, err := s.rpc.DomainLookupByUUID(libvirt.UUID(id))
	return s.found(ref, err, text)
}

func (s *session) found(ref libvirt.Domain, err error, name string) (*domain, error) {
	if hasCode(err, libvirt.ErrNoDomain) {
		return nil, nil
	}
	if err != nil {
		return nil, s.failed(err, "find domain %s", name)
	}
	return s.read(ref)
}

// append adds a mark after those that the domain has, and returns the domain with it. Libvirt adds elements one after
// the other, also for calls at the same time.
func (s *session) append(d *domain, m mark) (*domain, error) {
	if err := s.setMetadata(d.Domain, rand.Text(), &m); err != nil {
		return nil, err
	}
	changed, err := s.read(d.Domain)
	if err == nil && changed == nil {
		err = providers.Errorf(providers.NotFound, "host %s: domain %s was removed", s.id, d.Name)
	}
	return changed, err
}

// setMetadata writes the element with that key, or removes it if m is nil.
func (s *session) setMetadata(ref libvirt.Domain, key string, m *mark) error {
	var text libvirt.OptString
	if m != nil {
		text = libvirt.OptString{m.text("")}
	}
	err := s.rpc.DomainSetMetadata(ref, int32(libvirt.DomainMetadataElement), text, libvirt.OptString{"as"},
		libvirt.OptString{namespace + key}, libvirt.DomainAffectConfig)
	switch {
	case err == nil:
		return nil
	case hasCode(err, libvirt.ErrNoDomain):
		return providers.Errorf(providers.NotFound, "host %s: domain %s was removed", s.id, ref.Name)
	}
	return s.failed(err, "write the metadata of domain %s", ref.Name)
}
