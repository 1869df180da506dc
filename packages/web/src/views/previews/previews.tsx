import type { Preview, PreviewList } from '@idunn/client';
import { describeMigration, describePreviewData, previewTitle } from '@idunn/client/database-words';
import { type ReactNode, useEffect, useState } from 'react';
import { Link } from 'wouter';
import { post, useAnswer } from '../../api.ts';
import { after } from '../../clock.ts';
import { Empty } from '../../components/empty.tsx';
import { Field, FormDialog, Section } from '../../components/form.tsx';
import { Copy, Digest, Refusal } from '../../components/index.ts';
import { useTarget } from '../../live/index.ts';
import { Facts, serviceLink, type TabProps, Tag } from '../service/bits.tsx';

const AGAIN_MS = 2_000;
const STATES: Readonly<Record<Preview['state'], ReactNode>> = {
  deploying: <Tag tone="warn">Deploying</Tag>,
  live: <Tag tone="good">Live</Tag>,
  asleep: <Tag>Asleep</Tag>,
  unhealthy: <Tag tone="bad">Unhealthy</Tag>,
  down: <Tag>Stopped</Tag>,
  failed: <Tag tone="bad">Failed</Tag>,
  removing: <Tag tone="warn">Being removed</Tag>,
};
const CHANGES = {
  reset: { label: 'Reset', text: 'Everything that was entered in this preview is deleted, and it gets new data.' },
  down: { label: 'Remove', text: 'The preview is deleted with all its data. The branch stays.' },
};

interface DialogProps {
  readonly service: string;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

export default function Previews({ status: { target: service } }: TabProps) {
  const [turn, setTurn] = useState(0);
  const [dialog, setDialog] = useState<ReactNode>(null);
  const answer = useAnswer<PreviewList>(`/v1/targets/${service}/previews`, turn);
  useEffect(() => after(AGAIN_MS, () => setTurn(turn + 1)), [answer]);
  if (answer === null) return <p className="muted">Loading…</p>;
  if (!answer.ok) return <Refusal refusal={answer.refusal} />;
  const { previews, login, warnings } = answer.value;
  const props = { service, onDone: () => setTurn((now) => now + 1), onClose: () => setDialog(null) };
  const add = (
    <button type="button" className="primary" onClick={() => setDialog(<AddPreview {...props} />)}>
      Preview a branch
    </button>
  );
  return (
    <Section title="Previews" hint="Each branch runs at its own address, on its own data." action={add}>
      {warnings.map((warning) => (
        <p key={warning} className="notice">
          {warning}
        </p>
      ))}
      {login && (
        <p>
          Log in as <strong>{login.user}</strong>, with the password <code>{login.password}</code>{' '}
          <Copy text={login.password} label="the password" />
        </p>
      )}
      {previews.length === 0 && <Empty title="No preview yet">Try a branch before you merge it.</Empty>}
      {previews.map((preview) => (
        <Card
          key={preview.target}
          preview={preview}
          onChange={(action) => setDialog(<ChangePreview {...props} preview={preview} action={action} />)}
        />
      ))}
      {dialog}
    </Section>
  );
}

function Card({ preview, onChange }: { preview: Preview; onChange: (action: keyof typeof CHANGES) => void }) {
  const { target, url, state, step, commit, liveCommit, migration, expiresAt, notes, failure } = preview;
  const isShown = useTarget(target) !== null;
  const linkTo = (address: string) =>
    liveCommit && (
      <a href={address} target="_blank" rel="noreferrer">
        {address}
      </a>
    );
  const facts = {
    Address: linkTo(url),
    ...Object.fromEntries((preview.websites ?? []).map((one) => [`Website ${one.name}`, linkTo(one.url)])),
    Commit: <Digest value={commit} />,
    'Serves now': liveCommit !== null && liveCommit !== commit && <Digest value={liveCommit} />,
    Now: step,
    Data: liveCommit && describePreviewData(preview),
    Migration: migration && describeMigration(migration),
    'Without a push, removed on': expiresAt.slice(0, 10),
  };
  return (
    <section className="card" aria-label={previewTitle(preview)}>
      <div className="card-head">
        <h3>
          {previewTitle(preview)} {STATES[state]}
        </h3>
        <div className="row">
          {isShown && <Link href={serviceLink(target, { tab: 'log' })}>Logs</Link>}
          {(['reset', 'down'] as const).map((action) => (
            <button key={action} type="button" onClick={() => onChange(action)}>
              {CHANGES[action].label}
            </button>
          ))}
        </div>
      </div>
      <Facts of={facts} />
      {notes.map((note) => (
        <p key={note} className="notice">
          {note}
        </p>
      ))}
      {failure && <Refusal refusal={failure} />}
    </section>
  );
}

function AddPreview({ service, ...events }: DialogProps) {
  const [branch, setBranch] = useState('');
  const command = ['preview', 'up', branch.trim() || 'BRANCH', '--service', service];
  const send = () => post(`/v1/targets/${service}/previews`, { action: 'up', branch: branch.trim() });
  return (
    <FormDialog title="Preview a branch" submitLabel="Deploy" command={command} send={send} {...events}>
      <Field label="Branch" hint="Each push to it then updates the preview.">
        <input required autoCapitalize="none" value={branch} onChange={(event) => setBranch(event.target.value)} />
      </Field>
    </FormDialog>
  );
}

function ChangePreview(props: DialogProps & { readonly preview: Preview; readonly action: keyof typeof CHANGES }) {
  const { service, preview, action, ...events } = props;
  const [{ label, text }, { branch, pull }] = [CHANGES[action], preview];
  const command = ['preview', action, ...(branch === null ? ['--pull', `${pull}`] : [branch]), '--service', service];
  const send = () => post(`/v1/targets/${service}/previews`, { action, ...(branch === null ? { pull } : { branch }) });
  const title = `${label} the preview of ${previewTitle(preview)}`;
  return (
    <FormDialog title={title} submitLabel={label} danger command={command} send={send} {...events}>
      <p>{text}</p>
    </FormDialog>
  );
}
