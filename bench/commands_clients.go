package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// surface is an interface that users call.
type surface struct {
	name string
	// request returns the HTTP request for a command's line. It is nil for asctl. A node without access control takes any signature.
	request func(address, line string) (*http.Request, error)
}

var (
	viaAsctl   = surface{name: "asctl"}
	viaREST    = surface{"REST", restRequest}
	viaConsole = surface{"console", restRequest}
	viaAWS     = surface{"aws", awsRequest}
	viaESS     = surface{"ess", essRequest}
	viaHuawei  = surface{"huawei", huaweiRequest}
)

func restRequest(address, line string) (*http.Request, error) {
	if !strings.HasPrefix(line, "/") {
		line = "/v1/" + parent + "/" + line
	}
	return http.NewRequest(http.MethodGet, address+line, nil)
}

func awsRequest(address, line string) (*http.Request, error) {
	r, err := http.NewRequest(http.MethodPost, address, strings.NewReader("Action="+strings.TrimSuffix(line, "&NextToken=")))
	if err != nil {
		return nil, err
	}
	r.Header.Set("X-Amz-Date", "20300101T000000Z")
	r.Header.Set("Authorization",
		"AWS4-HMAC-SHA256 Credential=any/20300101/any/autoscaling/aws4_request, SignedHeaders=host;x-amz-date, Signature=0")
	return r, nil
}

func essRequest(address, line string) (*http.Request, error) {
	const signed = "AccessKeyId=any&Signature=0&SignatureMethod=HMAC-SHA1&SignatureVersion=1.0&Timestamp=2030-01-01T00:00:00Z"
	query := signed + "&Version=2014-08-28&Format=JSON&RegionId=any&SignatureNonce=" + rand.Text() + "&Action=" + line
	return http.NewRequest(http.MethodPost, address+"/?"+query, nil)
}

func huaweiRequest(address, line string) (*http.Request, error) {
	r, err := http.NewRequest(http.MethodGet, address+"/autoscaling-api/v1/any/"+line, nil)
	if err != nil {
		return nil, err
	}
	r.Header.Set("X-Sdk-Date", "20300101T000000Z")
	r.Header.Set("Authorization", "SDK-HMAC-SHA256 Access=any, SignedHeaders=host;x-sdk-date, Signature=0")
	return r, nil
}

// call runs a command, and checks that it has listed all items.
func (via surface) call(ctx context.Context, s *singleNode, c command) (u usage, err error) {
	var items int
	if via.request == nil {
		var out []byte
		u, out, err = s.asctl(ctx, strings.Fields(c.line)...)
		items = bytes.Count(out, []byte(c.item))
	} else {
		start := time.Now()
		items, err = via.readPages(ctx, s, c)
		u.Millis = milliseconds(time.Since(start))
	}
	if err == nil && c.item != "" && items < s.size {
		err = fmt.Errorf("the output has %q only %d times", c.item, items)
	}
	return u, err
}

var nextToken = regexp.MustCompile(`(?:"nextPageToken": *"|<NextToken>)([^"<]*)`)

// readPages reads until it has all items. The line has {token}, {page} or {offset} where its API names a page, and {uid} for
// the uid of the group web.
func (via surface) readPages(ctx context.Context, s *singleNode, c command) (items int, _ error) {
	token, uid := "", ""
	if strings.Contains(c.line, "{uid}") {
		web, err := pb.NewGroupServiceClient(s.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: parent + "/groups/web"})
		if err != nil {
			return 0, err
		}
		uid = web.Uid
	}
	for page := 1; ; page++ { // ends, since each page but the last has items
		place := strings.NewReplacer("{token}", url.QueryEscape(token), "{page}", strconv.Itoa(page), "{offset}", strconv.Itoa(items),
			"{uid}", uid)
		request, err := via.request("http://"+s.node.HTTP, place.Replace(c.line))
		if err != nil {
			return 0, err
		}
		body, err := fetchBody(request.WithContext(ctx))
		if err != nil || c.item == "" {
			return 0, err
		}
		found := bytes.Count(body, []byte(c.item))
		items += found
		next := nextToken.FindSubmatch(body)
		isLast := next == nil && strings.Contains(c.line, "{token}")
		if items >= s.size || found == 0 || isLast {
			return items, nil
		}
		if next != nil {
			token = string(next[1])
		}
	}
}

func fetchBody(request *http.Request) ([]byte, error) {
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, body)
	}
	return body, err
}
