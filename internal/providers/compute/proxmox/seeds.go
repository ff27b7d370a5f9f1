package proxmox

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/compute/seed"
)

// seedVolume matches the volume of a seed. Its name has the instance, the VMID and the owner.
var seedVolume = regexp.MustCompile(`:iso/as-(i-\w+)-(\d+)-([0-9a-f]{12})\.iso$`)

// seedFile is a seed in a storage.
type seedFile struct {
	node     string
	volume   string
	bytes    int
	instance string
	vmid     int
	owner    string
}

// ownerOf tells the seeds apart if clusters or providers share a storage, and do not see each other's machines.
func (p *platform) ownerOf(cluster string) string {
	sum := sha256.Sum256([]byte(cluster + "/" + p.name))
	return hex.EncodeToString(sum[:6])
}

func (p *platform) seedOf(m mark) string {
	return fmt.Sprintf("%s:iso/as-%s-%d-%s.iso", p.settings.SeedStorage, m.instance(), m.VMID, p.ownerOf(m.Labels[cloud.ClusterLabel]))
}

func (p *platform) seedContent(m mark, spec providers.MachineSpec) []byte {
	network := seed.NetworkConfig(spec.Instance, m.Address, p.settings.Gateway, p.settings.DNS)
	return seed.Disk(spec.Instance, spec.UserData, network, vendorData)
}

func splitVolume(volume string) (storage, file string) {
	storage, file, _ = strings.Cut(volume, ":iso/")
	return storage, file
}

func storagePath(node, storage string) string {
	return "/nodes/" + node + "/storage/" + url.PathEscape(storage)
}

// uploadSeed replaces a file of the same name.
func (p *platform) uploadSeed(ctx context.Context, node, volume string, content []byte) error {
	storage, name := splitVolume(volume)
	var body bytes.Buffer // writing to it never fails
	parts := multipart.NewWriter(&body)
	_ = parts.WriteField("content", "iso")
	file, _ := parts.CreateFormFile("filename", name)
	_, _ = file.Write(content)
	_ = parts.Close()
	err := p.api.run(ctx, request{http.MethodPost, storagePath(node, storage) + "/upload", parts.FormDataContentType(), body.Bytes()})
	return blameStorage(err, storage, node)
}

// ensureSeed uploads the seed again unless the machine's node has all of it.
func (p *platform) ensureSeed(ctx context.Context, v vm, content []byte) error {
	storage, _ := splitVolume(v.mark.Seed)
	files, err := p.seedsIn(ctx, v.Node, storage)
	isWhole := func(f seedFile) bool { return f.volume == v.mark.Seed && f.bytes == len(content) }
	if err != nil || slices.ContainsFunc(files, isWhole) {
		return err
	}
	return p.uploadSeed(ctx, v.Node, v.mark.Seed, content)
}

// seedDeletion also succeeds if the file is gone.
func seedDeletion(node, volume string) request {
	storage, _ := splitVolume(volume)
	return request{method: http.MethodDelete, path: storagePath(node, storage) + "/content/" + url.PathEscape(volume)}
}

func (p *platform) seedsIn(ctx context.Context, node, storage string) (files []seedFile, err error) {
	var volumes []struct {
		VolID string
		Size  int
	}
	err = p.api.get(ctx, storagePath(node, storage)+"/content?content=iso", &volumes)
	for _, v := range volumes {
		if parts := seedVolume.FindStringSubmatch(v.VolID); parts != nil {
			vmid, _ := strconv.Atoi(parts[2])
			files = append(files, seedFile{node: node, volume: v.VolID, bytes: v.Size, instance: parts[1], vmid: vmid, owner: parts[3]})
		}
	}
	return files, err
}

// seeds returns those of all owners on the nodes that are online. With an error, it returns those that it could list.
func (p *platform) seeds(ctx context.Context, s *overview) ([]seedFile, error) {
	var nodes []string
	for _, node := range s.online() {
		storage := s.storage(node, p.settings.SeedStorage)
		if storage.Shared == "1" && storage.isAvailable() {
			nodes = []string{node}
			break
		}
		if storage.Storage != "" {
			nodes = append(nodes, node)
		}
	}
	files, errs := askNodes(ctx, nodes, func(ctx context.Context, node string) ([]seedFile, error) {
		return p.seedsIn(ctx, node, p.settings.SeedStorage)
	})
	return slices.Concat(slices.Collect(maps.Values(files))...), cmp.Or(slices.Collect(maps.Values(errs))...)
}
