// The browser tests are one file to vitest, because they share one cluster and one browser. Each can run alone:
//
//   make build && tools/console.sh run vitest run -t 'a viewer'
import "./pages";
import "./search";
import "./running";
import "./accessibility";
import "./access";
import "./markup";
import "./requests";
import "./cost";
import "./actions";
import "./workers";
import "./live";
import "./expiry";
import "./failures";
