import './new-service.css';
import type { Answer, ServiceDraft, ServiceWishes } from '@idunn/client';
import { type FormEvent, useEffect, useRef, useState } from 'react';
import { useLocation, useSearchParams } from 'wouter';
import { post } from '../../api.ts';
import { newOperationId, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { Paste } from '../compose-file/paste.tsx';
import { addServer, PRODUCTS } from '../servers/add-server.ts';
import { Draft } from './draft.tsx';
import { DeployKey, Login, MoreFields, type SshKeys } from './fields.tsx';
import { type ServiceSource, SourceChoice } from './source-choice.tsx';
import { wishesOf } from './wishes.ts';

/** The form of each service that this tab has added, to correct it after a failed deployment. */
const added = new Map<string, FormData>();

type CheckedForm = Readonly<{ wishes: ServiceWishes; draft: ServiceDraft; fields: FormData }>;

export default function NewService() {
  const [, navigate] = useLocation();
  const may = mayOperate(useSession());
  const again = useSearchParams()[0].get('again') ?? '';
  const [source, setSource] = useState<ServiceSource>(added.get(again)?.get('from') === 'image' ? 'image' : 'git');
  const isImage = source === 'image';
  const [seen, setSeen] = useState<CheckedForm | null>(null);
  const [asked, setAsked] = useState<NonNullable<ServiceDraft['asked']>>([]);
  const [ssh, setSsh] = useState<SshKeys>({});
  const [step, setStep] = useState('');
  const [isEdited, setEdited] = useState(false);
  const [checking, adding] = [useSubmit(), useSubmit()];
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    for (const [name, value] of [...(added.get(again) ?? []), ['target', again] as const]) {
      const field = form.current?.elements.namedItem(name) as HTMLInputElement | null;
      if (field && typeof value === 'string') field.value = value;
    }
    if (added.has(again)) form.current?.requestSubmit();
  }, [again]);
  useEffect(
    () => void (seen && form.current?.nextElementSibling?.scrollIntoView({ block: 'nearest' })),
    [seen, adding.refusal],
  );

  async function check(event: FormEvent<HTMLFormElement>): Promise<void> {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const wishes = wishesOf(fields);
    setEdited(false);
    setSeen(null);
    setStep('');
    const answer = await checking.submit(async () =>
      wishes.ok ? post<ServiceDraft>('/v1/services/draft', wishes.value) : wishes,
    );
    if (!answer.ok) return setSsh({ ...ssh, ...(answer.refusal.detail as SshKeys) });
    // A field stays once it is filled in, although the draft then asks no more.
    const more = answer.value.asked?.filter(({ name }) => !asked.some((one) => one.name === name)) ?? [];
    setAsked([...asked, ...more]);
    if (wishes.ok && !answer.value.asked?.length) setSeen({ wishes: wishes.value, draft: answer.value, fields });
  }

  async function deploy({
    wishes,
    fields,
    draft: { digest, target, commit, servers = [] },
  }: CheckedForm): Promise<Answer<unknown>> {
    setStep('Adding…');
    const written = await post('/v1/services', { wishes, digest });
    if (!written.ok) return written;
    added.set(target, fields);
    for (const server of servers) {
      setStep(`Starting ${PRODUCTS[server.kind]?.title}…`);
      const started = await addServer(target, server);
      if (!started.ok) return started;
    }
    const command = { kind: 'up', target, ref: commit || null, operationId: newOperationId() };
    const begun = await post<{ transaction: string }>('/v1/commands', command);
    // Without the form, the user has left the view meanwhile.
    if (begun.ok && form.current) navigate(`/services/${target}?transaction=${begun.value.transaction}`);
    return begun;
  }

  function changeSource(next: ServiceSource): void {
    setSource(next);
    setSeen(null);
    setAsked([]);
    setSsh({});
  }

  const { code = '', remedy = '' } = checking.refusal ?? {};
  const isSaid = seen?.draft.recipe.committed === true;
  const isBarred = seen !== null && seen.draft.faults.length + seen.draft.obstacles.length > 0;
  const heading = (
    <>
      <h1>New service</h1>
      {!may && <p className="notice warn">Only an operator can add a service.</p>}
      <SourceChoice chosen={source} onChange={changeSource} />
    </>
  );
  if (source === 'compose') {
    return (
      <div className="stack new-service">
        {heading}
        <Paste may={may} />
      </div>
    );
  }
  return (
    <div className="stack new-service">
      {heading}
      <form ref={form} className="card stack" onSubmit={(event) => void check(event)} onChange={() => setEdited(true)}>
        <input type="hidden" name="from" value={source} />
        <TextField
          label={isImage ? 'Image name' : 'Repository URL'}
          name="origin"
          placeholder={isImage ? 'ghcr.io/acme/wiki:4' : 'https://github.com/acme/shop'}
          onChange={() => changeSource(source)}
          required
        />
        <TextField label="Name (optional)" name="target" placeholder={seen?.draft.target} disabled={isSaid} />
        {ssh.deployKey ? (
          <DeployKey {...ssh} />
        ) : (
          <Login key={`${isImage}`} isImage={isImage} isOpen={code.endsWith('-denied')} />
        )}
        <MoreFields isImage={isImage} isSaid={isSaid} isOpen={again !== '' || remedy.includes('“')} />
        {asked.length > 0 && !seen && (
          <p className="notice warn" role="status">
            The app needs these values to start.
          </p>
        )}
        {asked.map(({ name, why, isSecret }) => (
          <TextField
            key={name}
            label={name}
            hint={why}
            name={`${isSecret ? 'Secrets' : 'Variables'}:${name}`}
            type={isSecret ? 'password' : 'text'}
          />
        ))}
        {checking.refusal && code !== 'source-host-key-unknown' && <Refusal refusal={checking.refusal} />}
        <button
          type="submit"
          className={seen === null || isEdited ? 'primary' : ''}
          disabled={!may || checking.isPending || adding.isPending}
        >
          {checking.isPending ? 'Reading…' : seen ? 'Check again' : 'Continue'}
        </button>
      </form>
      <div className="stack" aria-live="polite">
        {!seen && (
          <p className="muted">Next, Idunn shows how it would run the app. Nothing changes until you deploy.</p>
        )}
        {seen && (
          <Draft draft={seen.draft}>
            {isEdited && <span className="muted">The form has changed: check again.</span>}
            <button
              type="button"
              className="primary"
              disabled={adding.isPending || isEdited || isBarred}
              onClick={() => void adding.submit(() => deploy(seen))}
            >
              {adding.isPending ? step : `Deploy ${seen.draft.target}`}
            </button>
          </Draft>
        )}
        {step && adding.refusal && <Refusal refusal={adding.refusal} />}
      </div>
    </div>
  );
}
