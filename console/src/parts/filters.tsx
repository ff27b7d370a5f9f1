import { Link } from "wouter";
import { useParams } from "../routes";

/** Choices are links that set one parameter of the URL. */
export function Choices({
  label,
  name,
  of,
  chosen,
}: {
  label: string;
  name: string;
  of: Record<string, string>;
  chosen?: string;
}) {
  const params = useParams();
  return (
    <nav className="choices" aria-label={label}>
      {Object.entries(of).map(([value, text]) => (
        <Link
          key={value}
          href={params.to({ [name]: value, page: undefined })}
          aria-current={value === (chosen ?? params.get(name)) || undefined}
        >
          {text}
        </Link>
      ))}
    </nav>
  );
}

export function Search({ label, name }: { label: string; name: string }) {
  const params = useParams();
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      size={Math.max(20, label.length - 5)}
      value={params.get(name)}
      onChange={(event) => params.set({ [name]: event.target.value, page: undefined }, true)}
    />
  );
}

/** NoMatch is the empty state of a filtered list. */
export function NoMatch({ what, filters }: { what: string; filters: string[] }) {
  const params = useParams();
  const cleared = Object.fromEntries([...filters, "page"].map((name) => [name, undefined]));
  return (
    <p className="empty">
      No {what} matches. <Link href={params.to(cleared)}>Clear the filter</Link>
    </p>
  );
}
