package aws

import (
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/rpc/dialects"
)

func ec2Operations() table {
	return table{
		"CreateLaunchTemplate":           dialects.Op(createTemplate),
		"DescribeLaunchTemplates":        dialects.Op(describeTemplates),
		"ModifyLaunchTemplate":           dialects.Op(modifyTemplate),
		"DeleteLaunchTemplate":           dialects.Op(deleteTemplate),
		"CreateLaunchTemplateVersion":    dialects.Op(createTemplateVersion),
		"DescribeLaunchTemplateVersions": dialects.Op(describeTemplateVersions),
		"CreateTags":                     dialects.Op(createTemplateTags),
		"DeleteTags":                     dialects.Op(deleteTemplateTags),
		"DescribeTags":                   dialects.Op(describeTemplateTags),
		"DescribeAvailabilityZones":      dialects.Op(ec2DescribeZones),
		"DescribeSubnets":                dialects.Op(ec2DescribeSubnets),
		"DescribeImages":                 dialects.Op(ec2DescribeImages),
		"DescribeInstanceTypes":          dialects.Op(ec2DescribeInstanceTypes),
		"DescribeInstances":              dialects.Op(ec2DescribeInstances),
	}
}

// ec2Query has the members that the lists of EC2 share.
type ec2Query struct {
	Filters    []ec2Filter `in:"Filter"`
	MaxResults int32
	NextToken  string
}

type ec2Filter struct {
	Name   string   `as:"required"`
	Values []string `in:"Value" as:"required"`
}

// ec2Fields has the value of a row for each filter that a list supports.
type ec2Fields[T any] map[string]func(T) string

// ec2MaxPattern bounds the length of a filter's values, and with it the time for one row.
const ec2MaxPattern = 16 << 10

// matcher returns a test for rows that pass all filters. If tags is not nil, "tag:KEY" and "tag-key" are filters too.
func (fields ec2Fields[T]) matcher(filters []ec2Filter, tags func(T) []ec2Tag) (func(T) bool, error) {
	var tests []func(T) bool
	size := 0
	for _, f := range filters {
		// QuoteMeta has put a backslash before each wildcard, and before each backslash that escapes one.
		wildcards := strings.NewReplacer(`\\\*`, `\*`, `\\\?`, `\?`, `\\\\`, `\\`, `\*`, ".*", `\?`, ".")
		text := strings.Join(dialects.Map(f.Values, func(v string) string { return wildcards.Replace(regexp.QuoteMeta(v)) }), "|")
		if size += len(text) + len(f.Name); size > ec2MaxPattern {
			return nil, dialects.Refuse("the filters", "have more than %d bytes", ec2MaxPattern)
		}
		pattern, err := regexp.Compile("(?s)^(?:" + text + ")$")
		switch key, byValue := strings.CutPrefix(f.Name, "tag:"); {
		case err != nil:
			return nil, dialects.Refuse("the filter "+f.Name, "has values that cannot be matched")
		case fields[f.Name] != nil:
			tests = append(tests, func(row T) bool { return pattern.MatchString(fields[f.Name](row)) })
		case tags != nil && (byValue || f.Name == "tag-key"):
			tests = append(tests, func(row T) bool {
				return slices.ContainsFunc(tags(row), func(t ec2Tag) bool {
					return byValue && t.Key == key && pattern.MatchString(t.Value) || !byValue && pattern.MatchString(t.Key)
				})
			})
		default:
			return nil, dialects.Refuse("the filter "+f.Name, "is not supported")
		}
	}
	return func(row T) bool {
		return !slices.ContainsFunc(tests, func(test func(T) bool) bool { return !test(row) })
	}, nil
}
