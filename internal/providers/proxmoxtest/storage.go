package proxmoxtest

import (
	"io"
	"net/http"
	"strings"
)

func (c *Cluster) listISOs(r *http.Request) any {
	all := []object{}
	for key, content := range c.ISOs {
		if volume, ok := strings.CutPrefix(key, c.isoKey(r.PathValue("node"), "")); ok {
			all = append(all, object{"volid": volume, "size": len(content)})
		}
	}
	return all
}

func (c *Cluster) upload(r *http.Request) any {
	file, header, err := r.FormFile("filename")
	if err != nil {
		return fail("upload failed")
	}
	if kind := r.FormValue("content"); kind != "iso" {
		return badParameter("content", "value '"+kind+"' does not have a value in the enumeration 'iso, vztmpl, import'")
	}
	content, _ := io.ReadAll(file) // it is in memory
	node := r.PathValue("node")
	return c.begin(node, "imgcopy", 0, 0, func() string {
		if c.Full == Seeds {
			return "import failed: cp: error writing '" + header.Filename + "': No space left on device"
		}
		c.ISOs[c.isoKey(node, Seeds+":iso/"+header.Filename)] = content
		return "OK"
	})
}

func (c *Cluster) deleteISO(r *http.Request) any {
	key := c.isoKey(r.PathValue("node"), r.PathValue("volume"))
	return c.begin(r.PathValue("node"), "imgdel", 0, 0, func() string {
		delete(c.ISOs, key)
		return "OK"
	})
}
