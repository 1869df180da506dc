import './new-service.css';
import type { RefusalAnswer, ServiceDraft, ServiceWishes } from '@idunn/client';
import { type ComponentProps, type FormEvent, useEffect, useRef, useState } from 'react';
import { useLocation, useSearchParams } from 'wouter';
import { openAction } from '../../actions/action-button.tsx';
import { post } from '../../api.ts';
import { Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { Draft } from './draft.tsx';
import { wishesOf } from './wishes.ts';

/** The form of each service that this tab has added, to correct it after a failed deployment. */
const added = new Map<string, FormData>();

export default function NewService() {
  const [, navigate] = useLocation();
  const may = mayOperate(useSession());
  const [seen, setSeen] = useState<{ wishes: ServiceWishes; draft: ServiceDraft } | null>(null);
  const [refusal, setRefusal] = useState<RefusalAnswer | null>(null);
  const [busy, setBusy] = useState<'looking' | 'adding' | null>(null);
  const [isEdited, setEdited] = useState(false);
  const [hasLooked, setLooked] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const again = useSearchParams()[0].get('again');
  useEffect(() => {
    if (again === null) return;
    for (const [name, value] of [...(added.get(again) ?? []), ['target', again] as const]) {
      const field = form.current?.elements.namedItem(name) as HTMLInputElement | null;
      if (field && typeof value === 'string') field.value = value;
    }
    if (added.has(again)) form.current?.requestSubmit();
  }, [again]);

  async function look(event: FormEvent<HTMLFormElement>): Promise<void> {
    event.preventDefault();
    if (busy !== null) return;
    const wishes = wishesOf(new FormData(event.currentTarget));
    setBusy('looking');
    setEdited(false);
    const answer = await post<ServiceDraft>('/v1/services/draft', wishes);
    setBusy(null);
    setLooked(true);
    setRefusal(answer.ok ? null : answer.refusal);
    setSeen(answer.ok ? { wishes, draft: answer.value } : null);
  }

  async function add({ wishes, draft: { digest, target } }: NonNullable<typeof seen>): Promise<void> {
    setBusy('adding');
    const answer = await post<ServiceDraft>('/v1/services', { wishes, digest });
    setBusy(null);
    if (!answer.ok) return setRefusal(answer.refusal);
    // The user has left the view meanwhile.
    if (form.current === null) return;
    added.set(target, new FormData(form.current));
    navigate(`/services/${target}`);
    openAction({ kind: 'up', target });
  }

  // A committed recipe already sets these fields.
  const isSaid = seen?.draft.recipe.committed === true;
  const isBarred = seen !== null && seen.draft.faults.length + seen.draft.obstacles.length > 0;
  return (
    <div className="stack new-service">
      <h1>New service</h1>
      {!may && (
        <p className="notice warn">
          This needs the role <code>operate</code>. An operator can make you a link with <code>idunn open</code>.
        </p>
      )}
      <div className="sides">
        <form ref={form} className="card stack" onSubmit={(event) => void look(event)} onChange={() => setEdited(true)}>
          <Field label="Repository" name="origin" hint="a path on the daemon’s machine, or an https address" required />
          <Field label="Name" name="target" hint="optional" placeholder={seen?.draft.target} disabled={isSaid} />
          <Field label="Port" name="port" hint="optional" type="number" min={1024} max={65535} />
          <details open={hasLooked}>
            <summary>In place of a guess</summary>
            <div className="stack">
              <Field label="Branch" name="branch" />
              <Field label="Directory" name="directory" hint="of the program, in the repository" />
              <Field label="Start command" name="start" hint="Idunn fills in {port} and {state}" disabled={isSaid} />
              <Field label="Health path" name="health" hint="answers 200 while it is healthy" disabled={isSaid} />
              <Field label="State" name="state" hint="what is kept, such as notes.db" disabled={isSaid} />
              <select name="kind" aria-label="Kind of state" disabled={isSaid}>
                <option value="sqlite">a SQLite file</option>
                <option value="files">a directory of files</option>
              </select>
              <label className="field">
                <span>
                  Settings <span className="muted">NAME=value on each line; no secrets</span>
                </span>
                <textarea name="settings" rows={2} spellCheck={false} />
              </label>
            </div>
          </details>
          <button type="submit" className={seen === null || isEdited ? 'primary' : ''} disabled={!may}>
            {busy === 'looking' ? 'Reading…' : hasLooked ? 'Look again' : 'Look at it'}
          </button>
        </form>
        <div className="stack" aria-live="polite">
          {refusal && <Refusal refusal={refusal} />}
          {!hasLooked && (
            <p className="muted">
              Idunn reads the newest commit of a Git repository, and shows how it would build and run it. Nothing
              changes until you add the service, and Idunn never writes to the repository.
            </p>
          )}
          {seen && (
            <Draft draft={seen.draft}>
              {isEdited && <span className="muted">The form has changed: look again.</span>}
              <button
                type="button"
                className="primary"
                disabled={busy !== null || isEdited || isBarred}
                onClick={() => void add(seen)}
              >
                {busy === 'adding' ? 'Adding…' : `Add ${seen.draft.target}`}
              </button>
            </Draft>
          )}
        </div>
      </div>
    </div>
  );
}

const Field = ({ label, hint, ...input }: { label: string; hint?: string } & ComponentProps<'input'>) => (
  <label className="field">
    <span>
      {label} <span className="muted">{hint}</span>
    </span>
    <input spellCheck={false} autoCapitalize="none" {...input} />
  </label>
);
