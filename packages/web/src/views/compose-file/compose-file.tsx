import type { Answer, StoredProject, TargetStatus } from '@idunn/client';
import { type FormEvent, useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { Command, Section, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { useDeploy } from './deploy.ts';
import { FileField } from './file-field.tsx';

/** The tab in which an operator edits a project that has no repository. */
export default function ComposeFile({ status }: { readonly status: TargetStatus }) {
  const stored = useAnswer<StoredProject>(`/v1/targets/${status.target}/project/files`);
  if (stored === null) return <p className="empty">Loading…</p>;
  if (!stored.ok) return <Refusal refusal={stored.refusal} />;
  return <Editor loaded={stored.value} live={status.admitted?.revision} />;
}

function Editor({ loaded, live }: Readonly<{ loaded: StoredProject; live: string | undefined }>) {
  const [{ target, commit, texts, machineGrants }, setStored] = useState(loaded);
  const { isPending, refusal, submit } = useSubmit();
  const deploy = useDeploy();
  const isLocked = machineGrants.length > 0;

  async function save(event: FormEvent<HTMLFormElement>): Promise<Answer<unknown>> {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const edited = texts.map(({ path }) => ({ path, text: fields.get(`file:${path}`) }));
    const saved = await post<StoredProject>(`/v1/targets/${target}/project/files`, { commit, texts: edited });
    if (!saved.ok) return saved;
    setStored(saved.value);
    return deploy(target, saved.value.commit);
  }

  return (
    <Section title="Compose file" hint="Idunn rehearses a change on a copy of the data before it goes live.">
      <form className="stack" onSubmit={(event) => void submit(() => save(event))}>
        {live !== commit && <p className="notice warn">This is the newest version, and it is not live.</p>}
        {texts.map(({ path, text }) => (
          <FileField
            key={path}
            label={path}
            name={`file:${path}`}
            defaultValue={text}
            rows={24}
            readOnly={isLocked}
            required
          />
        ))}
        {refusal && <Refusal refusal={refusal} />}
        {isLocked ? (
          <div className="notice">
            <p>This service reaches the machine ({machineGrants.join(', ')}). Change it on the command line:</p>
            <Command text={`idunn up ${target} --compose FILE`} />
          </div>
        ) : (
          <div className="row answers">
            <button type="submit" className="primary" disabled={isPending}>
              {isPending ? 'Saving…' : 'Save and deploy'}
            </button>
          </div>
        )}
      </form>
    </Section>
  );
}
