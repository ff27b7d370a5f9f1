package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestImagesAreComparedWithThePinOrWithinAnInstanceType(t *testing.T) {
	for _, test := range []struct{ instances, pinned, odd string }{
		{"x86=1 x86=1 arm=2 arm=2", "", ""},
		{"x86=1 arm=2 x86=3", "", "3"},
		{"x86= x86=1 x86= x86=1", "", ""},
		{"x86= x86=1 x86=2", "", "2"},
		{"x86=2 x86=2", "1", "2"},
		{"x86=1 arm=1 arm=", "1", ""},
	} {
		var all []*autoscaling.Instance
		for field := range strings.FieldsSeq(test.instances) {
			kind, image, _ := strings.Cut(field, "=")
			spec := &autoscaling.InstanceSpec{InstanceType: kind, ImageDigest: image}
			all = append(all, &autoscaling.Instance{InstanceSpec: spec})
		}
		got := ""
		if odd, _ := findOtherImage(all, test.pinned); odd != nil {
			got = odd.ImageDigest
		}
		if got != test.odd {
			t.Errorf("%+v: the odd image is %q", test, got)
		}
	}
}
