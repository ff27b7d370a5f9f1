import { useState } from "react";
import { queries } from "../api/queries";
import { link } from "../api/request";
import { session, signIn } from "../api/session";
import { useStore } from "../api/store";
import { capital } from "../format";
import { Age } from "../frame";
import { Command, Headline } from "../parts/basics";

export function SignIn() {
  const why = useStore(session, (s) => s.why);
  const hadData = useStore(link, (l) => l.currentAt > 0);
  const [mistake, setMistake] = useState("");
  const submit = (form: FormData) => {
    const token = String(form.get("token")).trim();
    if (!/^[!-~]+$/.test(token)) return setMistake("A token has only letters, digits and punctuation, and no spaces.");
    // Nothing that the previous caller saw is shown to this one.
    queries.clear();
    link.set({ currentAt: 0 });
    signIn(token, form.has("remember"));
  };
  return (
    <main className="sign-in">
      <p className="mark">AS</p>
      <Headline title="Sign in">Sign in with a token</Headline>
      {(mistake || why) && (
        <p className="failing" role="alert">
          {mistake || `${capital(why)}.`}
        </p>
      )}
      {why && hadData && (
        <p>
          The page has stopped; its last data is <Age />. It returns when you sign in.
        </p>
      )}
      <form action={submit}>
        <label className="field">
          Token of AS or of your OpenID Connect issuer
          {/* biome-ignore lint/a11y/noAutofocus: the page has no other purpose */}
          <input name="token" type="password" required autoFocus autoComplete="off" />
        </label>
        <label>
          <input name="remember" type="checkbox" /> Remember it in this browser
        </label>
        <div className="buttons">
          <button type="submit" className="primary">
            Sign in
          </button>
        </div>
      </form>
      <p className="muted">An administrator creates one:</p>
      <Command>asctl token create --description console --grant operator@default</Command>
    </main>
  );
}
