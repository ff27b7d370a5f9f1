import { Link } from "wouter";
import type { Explanation, Statement } from "../api/types";
import { last, words } from "../format";
import { pageOf } from "../routes";
import { Command } from "./basics";
import { Text } from "./text";

export interface Piece {
  text: string;
  href?: string;
}

/** An even number of backticks follows. */
const outsideCode = "(?=[^`]*(?:`[^`]*`[^`]*)*$)";

/** piecesOf splits a statement at the resources that it names. Those that its text lacks follow it. */
export function piecesOf({ text = "", links = [] }: Statement): Piece[] {
  const pieces: Piece[] = [{ text }];
  for (const { kind, name } of links) {
    const href = pageOf(name);
    if (!href || kind === "group" || pieces.some((piece) => piece.href === href && piece.text.endsWith(last(name))))
      continue;
    // Ids have only letters, digits and hyphens. A number alone could be anything.
    const mention = new RegExp(
      `(?<![\\w-])(${kind === "activity" ? "activity " : ""}${last(name)})(?![\\w-])${outsideCode}`,
      "i",
    );
    const at = pieces.findIndex((piece) => !piece.href && mention.test(piece.text));
    const found = mention.exec(pieces[at]?.text ?? "");
    if (found) {
      const [before, after] = [found.input.slice(0, found.index), found.input.slice(found.index + found[0].length)];
      pieces.splice(at, 1, { text: before }, { text: found[0], href }, { text: after });
    } else {
      pieces.push({ text: " See " }, { text: `${words(kind).replace("-", " ")} ${last(name)}`, href }, { text: "." });
    }
  }
  return pieces;
}

// What is wrong comes first, and how things came to be last.
const topics: Record<string, Statement["topic"][]> = {
  Problems: ["PROBLEM"],
  Now: ["PRESENT", "END", "TOPIC_UNSPECIFIED", undefined],
  Next: ["NEXT"],
  Before: ["ORIGIN", "HISTORY"],
};

/** Why shows the overview of a group, and the other statements behind a click. An older leader sends no overview. */
export function Why({ of: { overview = [], advice, command, statements = [] } }: { of: Explanation }) {
  return (
    <>
      <ul className="sentences">
        {overview.map((sentence) => (
          <li key={sentence}>
            <Text>{sentence}</Text>
          </li>
        ))}
      </ul>
      {advice && (
        <p className="reason problem">
          <Text>{advice}</Text>
        </p>
      )}
      {command && (
        <div className="reason">
          <Command>{command}</Command>
        </div>
      )}
      <details open={overview.length === 0}>
        <summary className="reason muted">Details</summary>
        <Statements of={statements.filter((s) => !overview.includes(s.text ?? ""))} />
      </details>
    </>
  );
}

/** Statements shows an explanation as prose. */
export function Statements({ of = [] }: { of?: Statement[] }) {
  return (
    <dl className="report">
      {Object.entries(topics).map(([title, its]) => {
        const statements = new Map(of.filter((s) => its.includes(s.topic)).map((s) => [s.text, s]));
        return (
          statements.size > 0 && (
            <div key={title}>
              <dt className={title === "Problems" ? "waiting" : "muted"}>{title}</dt>
              {[...statements].map(([text, statement]) => (
                <dd key={text}>
                  <Sentence of={statement} />
                </dd>
              ))}
            </div>
          )
        );
      })}
    </dl>
  );
}

function Sentence({ of }: { of: Statement }) {
  let before = "";
  return piecesOf(of).map(({ text, href }) => {
    const key = before + text;
    before = `${key} `;
    return href ? (
      <Link key={key} href={href}>
        {text}
      </Link>
    ) : (
      <Text key={key}>{text}</Text>
    );
  });
}
