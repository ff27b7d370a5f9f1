package note

// What a formula yields, and why it has no result.
var (
	FormulaYields     = define("FORMULA_YIELDS", "{formula} is {result} for {inputs..., }")
	InputValue        = define("INPUT_VALUE", "{input} = {value}")
	FormulaLeadsTo    = define("FORMULA_LEADS_TO", "{formula}; {consequence}")
	AboutInput        = define("ABOUT_INPUT", "input {input}: {why}")
	InputGroupMissing = define("INPUT_GROUP_MISSING", "group {group} does not exist")
	FormulaNotFinite  = define("FORMULA_NOT_FINITE", "no data: {formula}, which is not a finite number")
	FormulaHasNoPoint = define("FORMULA_HAS_NO_POINT", "no data: {formula} is not finite in any period in which all its inputs have samples")
)

// GroupIsInput is why a group is not deleted.
var GroupIsInput = define("GROUP_IS_INPUT",
	"group {group} is an input of {reader} of group {other}, which would have no data: change that formula first, or use force")
