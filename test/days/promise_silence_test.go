package days

import (
	"regexp"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkDiagnosis judges G7: explain and doctor each name one of the causes. Without a known cause, any warning counts.
func (d *days) checkDiagnosis(what string, causes []*exception) {
	if len(causes) == 0 {
		causes = []*exception{{name: "no exception"}}
	}
	decisions := pb.NewDecisionServiceClient(d)
	explanation := call(d, decisions.ExplainGroup, &pb.ExplainGroupRequest{Name: groupName})
	findings := slices.DeleteFunc(d.findings(), isAboutTerminatingJob)
	var names []string
	var isExplained, isWarnedOf bool
	for _, cause := range causes {
		names = append(names, cause.name)
		isExplained = isExplained || matches(cause.words, presentText(explanation))
		isWarnedOf = isWarnedOf || cause.isOrdinary || slices.ContainsFunc(findings, cause.isReportedBy)
	}
	why := strings.Join(names, " and ")
	d.logf("%s, with %s", what, why)
	if !isExplained {
		d.breakf(noSilence, "explain lacks the cause: %s, with %s", what, why)
	}
	if !isWarnedOf {
		d.breakf(noSilence, "doctor has no warning with a remedy: %s, with %s", what, why)
	}
}

func (d *days) findings() []*pb.Finding {
	return call(d, pb.NewDecisionServiceClient(d).ListFindings, &pb.ListFindingsRequest{Parent: "namespaces/default"}).GetFindings()
}

func (d *days) expectFinding(kind string) {
	if !slices.ContainsFunc(d.findings(), func(f *pb.Finding) bool { return f.GetKind() == kind }) {
		d.breakf(noSilence, "doctor does not report %s", kind)
	}
}

// presentText returns an explanation without the group's history.
func presentText(e *pb.Explanation) string {
	lines := append([]string{e.GetSummary()}, e.GetOverview()...)
	for _, s := range e.GetStatements() {
		if s.GetTopic() != pb.Statement_HISTORY && s.GetTopic() != pb.Statement_ORIGIN {
			lines = append(lines, s.GetText())
		}
	}
	return strings.Join(lines, "\n")
}

func (e *exception) isReportedBy(f *pb.Finding) bool {
	namesCause := matches(e.words, f.GetKind()+" "+f.GetProblem()+" "+f.GetCause())
	hasRemedy := f.GetCommand() != "" && matches(e.remedy, f.GetCommand()+" "+f.GetAdvice())
	return f.GetSeverity() >= pb.Finding_WARNING && namesCause && hasRemedy
}

func matches(pattern, text string) bool {
	return regexp.MustCompile("(?i)" + pattern).MatchString(text)
}
