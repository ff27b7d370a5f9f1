package dialects

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/google/go-cmp/cmp"

	"github.com/asctl/as/internal/autoscaling"
)

type testDisk struct {
	Size *int32
	Type string `as:"kept"`
}

type testBase struct {
	KeyName *string `as:"kept"`
}

type testRequest struct {
	testBase
	Name    string   `as:"required"`
	Ids     []string `in:"Id" item:"Id"`
	Subnets []string `as:"spelling,omitempty"`
	Disks   []testDisk
	Tags    map[string]string `as:"omitempty"`
	Force   bool
	Target  *float64
	Start   time.Time
}

func bindForm(form string) (r testRequest, err error) {
	values, err := ParseForm(form)
	if err != nil {
		return r, err
	}
	members, err := FormMembers(values)
	if err != nil {
		return r, err
	}
	err = Style{}.Bind(members, &r)
	return r, err
}

func TestAllProtocolsGiveTheSameRequest(t *testing.T) {
	start := time.Date(2030, 1, 2, 3, 4, 0, 0, time.UTC)
	want := testRequest{
		Name: `a<&"b`, Ids: []string{"x", "y", "z"}, Disks: []testDisk{{new(int32(8)), "gp3"}}, Force: true, Target: new(0.5), Start: start,
	}
	for _, form := range []string{
		"Name=a%3C%26%22b&Ids.member.1=x&Ids.member.10=z&Ids.member.2=y&Disks.member.1.Size=8&Disks.member.1.Type=gp3&Force=true&Target=.5&Start=2030-01-02T03:04:00Z",
		`Name=a%3C%26%22b&Id.1=x&Id.2=y&Id.3=z&Disks=[{"Size":8,"Type":"gp3"}]&Force=True&Target=0.5&Start=2030-01-02T03:04Z&Spot=false&Mixed.A.1=&N=0`,
	} {
		if got, err := bindForm(form); err != nil || !cmp.Equal(want, got, cmp.AllowUnexported(want)) {
			t.Errorf("%s: %+v, %v", form, got, err)
		}
	}
	style := Style{Case: SnakeCase, Time: func(t time.Time) any { return t.Unix() }}
	asJSON, _ := json.Marshal(style.Members(want))
	asCBOR, _ := cbor.Marshal(style.Members(want))
	for data, read := range map[string]func([]byte) (Members, error){string(asJSON): JSONMembers, string(asCBOR): CBORMembers} {
		var got testRequest
		members, err := read([]byte(data))
		if err == nil {
			err = style.Bind(members, &got)
		}
		if err != nil || !cmp.Equal(want, got, cmp.AllowUnexported(want)) {
			t.Errorf("%q: %+v, %v", data, got, err)
		}
	}
}

func TestARefusalOfManyMembersIsBounded(t *testing.T) {
	members := Members{}
	for n := range maxNamed + 7 {
		members[strings.Repeat("x", 1000+n)] = "1"
	}
	err := Style{}.Bind(members, &None{})
	if err == nil || !strings.HasSuffix(err.Error(), " and 7 more are not supported") || len(err.Error()) > 11_000 {
		t.Errorf("%.100v", err)
	}
}

func TestWrongMembersAreRefusedByName(t *testing.T) {
	for form, want := range map[string]string{
		"":                                      "Name is required",
		"Name=":                                 "Name is required",
		"Name=a&SpotPrice=0.1":                  "SpotPrice is not supported",
		"Name=a&Disks.1.Encrypted=true":         "Disks.1.Encrypted is not supported",
		"Name=a&Mixed.A.1=0&Mixed.B=x":          "Mixed is not supported",
		"A=1&Disks.1.B=1&Disks.2.B=0&C=1":       "A, C and Disks.1.B are not supported",
		"Name=a&Name=b":                         "Name must be sent once",
		"Name=a&Name.B=b":                       "Name.B is part of a member",
		"Name=a&Id.1=x&Ids.1=y":                 "Ids was also sent under another name",
		"Name=a&Ids.first=x":                    "Ids must be a list",
		"Name=a&Disks=[null]":                   "Disks.1 must not be null",
		"Name=a&Ids=x":                          "Ids must be a list",
		"Name.1=a":                              "Name must be a single value",
		"Name=%ff":                              "Name must be a single value, in UTF-8",
		"Name=%zz":                              "cannot be read",
		"Name=a&Force=yes":                      "Force must be true or false",
		"Name=a&Disks.1.Size=2147483648":        "Disks.1.Size must be a whole number",
		"Name=a&Target=NaN":                     "Target must be a finite number",
		"Name=a&Start=tomorrow":                 "Start must be a time",
		"Name=a&Start=1e30":                     "Start must be a time",
		strings.Repeat("A.", 100_000) + "A=1":   "nested more than 16 deep",
		"Name=a&Ids=" + strings.Repeat("[", 99): "Ids must be a list",
	} {
		if _, err := bindForm(form); !Is(err, autoscaling.InvalidArgument) || !strings.Contains(err.Error(), want) || len(err.Error()) > 300 {
			t.Errorf("%.60s: %.400v, want %q", form, err, want)
		}
	}
}

func TestDecodersAreBounded(t *testing.T) {
	many, _ := cbor.Marshal(Members{"a": make([]int, maxValues/2), "b": make([]int, maxValues/2)})
	for data, read := range map[string]func([]byte) (Members, error){
		strings.Repeat(`{"a":`, 20) + "1" + strings.Repeat("}", 20): JSONMembers,
		`{"a":[` + strings.Repeat("1,", maxValues) + "1]}":          JSONMembers,
		`{"a":1} {"a":2}`:                        JSONMembers,
		strings.Repeat("\xa1\x61a", 20) + "\x01": CBORMembers,
		"\xa1\x61a\x9a\x7f\xff\xff\xff":          CBORMembers,
		string(many):                             CBORMembers,
	} {
		if _, err := read([]byte(data)); !Is(err, autoscaling.InvalidArgument) {
			t.Errorf("%.40q: %v", data, err)
		}
	}
}

func TestResponsesHaveEmptyListsAndLackWhatIsUnset(t *testing.T) {
	response := testRequest{Name: `a<&"b`, Ids: []string{"x"}, Target: new(1e21)}
	var b bytes.Buffer
	Style{Case: LowerCamelCase, Item: "item"}.WriteXML(&b, response)
	if want := `<name>a&lt;&amp;&#34;b</name><ids><Id>x</Id></ids><disks></disks><force>false</force><target>1000000000000000000000</target>`; b.String() != want {
		t.Errorf("got %s", &b)
	}
	text, _ := json.Marshal(Style{WrapLists: true}.Members(testRequest{Ids: []string{"x"}}))
	if want := `{"Disks":[],"Force":false,"Ids":{"Id":["x"]}}`; string(text) != want {
		t.Errorf("got %s", text)
	}
}

func TestASignedHeaderIsReadOnce(t *testing.T) {
	c, reads := &Call{Request: httptest.NewRequest(http.MethodPost, "/", nil)}, 0
	c.CanonicalHash("/", strings.Repeat("a;", 1000)+"host", func(v string) string { reads++; return v })
	if reads > 2 {
		t.Errorf("%d reads", reads)
	}
}

func TestTheIDOfAPoolIsNoAliasOfAnother(t *testing.T) {
	c := Config{Balancer: "edge", Aliases: map[string]string{"front": "web"}}
	if provider, pool := c.Pool(c.PoolID("edge", "front")); provider != "edge" || pool != "front" {
		t.Errorf("got %s/%s", provider, pool)
	}
}

// Whatever a decoder accepts can be written in each protocol.
func FuzzDecoders(f *testing.F) {
	f.Add([]byte(`Name=a&Ids.member.1=x&Disks.1.Size=8&Tags={"a":"b"}&Start=1e9&Target=1`))
	f.Add([]byte(`{"Name":"a","Ids":["x"],"Disks":[{"Size":8}],"Start":"2030-01-02T03:04Z","Target":1}`))
	f.Add([]byte("\xa2\x64Name\x61a\x65Start\xc1\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		form := func(data []byte) (Members, error) {
			values, _ := ParseForm(string(data))
			return FormMembers(values)
		}
		for _, read := range []func([]byte) (Members, error){form, JSONMembers, CBORMembers} {
			var r testRequest
			members, err := read(data)
			if err == nil {
				err = Style{}.Bind(members, &r)
			}
			if err != nil {
				if !Is(err, autoscaling.InvalidArgument) {
					t.Fatal(err)
				}
				continue
			}
			if _, err := json.Marshal(Style{}.Members(r)); err != nil {
				t.Fatal(err)
			}
			r.Tags = nil
			b := bytes.NewBufferString("<r>")
			Style{Item: "member"}.WriteXML(b, r)
			if err := xml.Unmarshal(append(b.Bytes(), "</r>"...), new(struct{})); err != nil {
				t.Fatal(err)
			}
		}
	})
}
