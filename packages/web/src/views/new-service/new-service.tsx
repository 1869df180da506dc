import './new-service.css';
import type { RepositoryLook } from '@idunn/client';
import { type FormEvent, lazy, Suspense, useEffect, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import { useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { Review } from '../compose-file/review.tsx';
import { Draft } from './draft.tsx';
import {
  AskedFields,
  type AskedValues,
  askedFor,
  DeployKey,
  Login,
  MoreFields,
  type SshKeys,
  VariableFields,
} from './fields.tsx';
import { Launch } from './launch.tsx';
import { needsMoreOptions } from './more-options.ts';
import { PasteFields, RunWith, WebsiteField } from './project-fields.tsx';
import { addChecked, type CheckedSource, checkForm } from './requests.ts';
import { SharedCredential } from './shared-credential.tsx';
import { type ServiceSource, SourceChoice, sourceNamed } from './source-choice.tsx';

const Gallery = lazy(() => import('../catalogue/gallery.tsx'));

/**
 * The form values of each service that this tab has added, so that the user can edit them after a failed deployment.
 */
const added = new Map<string, FormData>();

type CheckedForm = CheckedSource & { readonly fields: FormData };

export default function NewService() {
  const may = mayOperate(useSession());
  const [query, setQuery] = useSearchParams();
  const again = query.get('again') ?? '';
  const source = sourceNamed(query.get('from') ?? added.get(again)?.get('from'));
  const setSource = (from: ServiceSource): void => setQuery({ from, ...(again && { again }) }, { replace: true });
  return (
    <div className="stack new-service">
      <h1>New service</h1>
      {!may && <p className="notice warn">Only an operator can add a service.</p>}
      <SourceChoice chosen={source} onChange={setSource} />
      {source === 'catalogue' ? (
        <Suspense>{may && <Gallery />}</Suspense>
      ) : (
        <SourceForm key={source} source={source} again={again} may={may} />
      )}
    </div>
  );
}

function SourceForm({ source, again, may }: Readonly<{ source: ServiceSource; again: string; may: boolean }>) {
  const isImage = source === 'image';
  const [seen, setSeen] = useState<CheckedForm | null>(null);
  const [look, setLook] = useState<RepositoryLook | null>(null);
  const [asked, setAsked] = useState<AskedValues>([]);
  const [ssh, setSsh] = useState<SshKeys>({});
  const [isEdited, setEdited] = useState(false);
  const checking = useSubmit();
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    const earlier = added.get(again)?.get('from') === source ? added.get(again) : undefined;
    for (const [name, value] of [...(earlier ?? []), ['target', again] as const]) {
      const field = form.current?.elements.namedItem(name) as HTMLInputElement | null;
      if (field && typeof value === 'string') field.value = value;
    }
    if (earlier) form.current?.requestSubmit();
  }, [again]);
  useEffect(() => void (seen && form.current?.nextElementSibling?.scrollIntoView({ block: 'nearest' })), [seen]);

  async function check(event: FormEvent<HTMLFormElement>): Promise<void> {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    setEdited(false);
    setSeen(null);
    const answer = await checking.submit(() => checkForm(fields, setLook));
    const detail = Object(answer.ok ? {} : answer.refusal.detail) as SshKeys & { asked?: string[] };
    const needed =
      answer.ok && answer.value.kind === 'service' ? (answer.value.draft.asked ?? []) : askedFor(detail.asked ?? []);
    const unset = answer.ok && answer.value.kind === 'project' ? answer.value.project.survey.unsetVariables : [];
    const optional = askedFor(
      unset.map(({ name }) => name),
      'The compose file uses this variable.',
    );
    setSsh({ ...ssh, ...detail });
    // Keep the fields that were asked for earlier. The daemon stops asking for a value once it is filled in.
    setAsked([...asked, ...[...needed, ...optional].filter(({ name }) => !asked.some((one) => one.name === name))]);
    if (answer.ok && needed.length === 0) setSeen({ ...answer.value, fields });
  }

  function forgetSource(): void {
    setSeen(null);
    setLook(null);
    setAsked([]);
    setSsh({});
  }

  const { code = '', detail } = checking.refusal ?? {};
  const isQuestion = code === 'source-host-key-unknown' || 'asked' in Object(detail);
  const draft = seen?.kind === 'service' ? seen.draft : null;
  const isProject = source === 'compose' || (look !== null && look.files.length > 0);
  const isSaid = !isProject && draft?.recipe.committed === true;
  return (
    <>
      <form ref={form} className="card stack" onSubmit={(event) => void check(event)} onChange={() => setEdited(true)}>
        <input type="hidden" name="from" value={source} />
        {source === 'compose' ? (
          <PasteFields />
        ) : (
          <>
            <TextField
              label={isImage ? 'Image name' : 'Repository URL'}
              name="origin"
              placeholder={isImage ? 'ghcr.io/acme/wiki:4' : 'https://github.com/acme/shop'}
              hint={isImage ? '' : 'It may have a compose file, a Dockerfile, or only the app’s code.'}
              onChange={forgetSource}
              required
            />
            <TextField label="Name (optional)" name="target" placeholder={(draft ?? look)?.target} disabled={isSaid} />
            {ssh.deployKey ? <DeployKey {...ssh} /> : <Login isImage={isImage} isOpen={code.endsWith('-denied')} />}
            {!isImage && may && <SharedCredential isPreferred />}
            <VariableFields />
            <MoreFields
              isImage={isImage}
              isProject={isProject}
              isSaid={isSaid}
              isOpen={again !== '' || needsMoreOptions(checking.refusal)}
            />
          </>
        )}
        {look && look.choices.length > 0 && <RunWith look={look} onChange={setLook} />}
        {isProject && <WebsiteField choices={Object(detail).websites ?? []} />}
        {asked.length > 0 && !seen && !checking.isPending && (
          <p className="notice warn" role="status">
            The app needs these values to start.
          </p>
        )}
        <AskedFields asked={asked} />
        {checking.refusal && !isQuestion && <Refusal refusal={checking.refusal} />}
        <button
          type="submit"
          className={seen === null || isEdited ? 'primary' : ''}
          disabled={!may || checking.isPending}
        >
          {checking.isPending ? 'Reading…' : seen ? 'Check again' : 'Continue'}
        </button>
      </form>
      <div className="stack" aria-live="polite">
        {seen ? (
          <Checked seen={seen} isEdited={isEdited} />
        ) : (
          <p className="muted">Next, Idunn shows how it would run the app. Nothing changes until you deploy.</p>
        )}
      </div>
    </>
  );
}

function Checked({ seen, isEdited }: Readonly<{ seen: CheckedForm; isEdited: boolean }>) {
  const launch = (target: string, isWebsite: boolean, isBarred = false) => (
    <>
      {isEdited && <p className="notice warn">The form has changed: check again.</p>}
      <Launch
        target={target}
        isWebsite={isWebsite}
        disabled={isEdited || isBarred}
        websites={(seen.kind === 'project' && seen.project.websites) || []}
        add={(report, addresses) => {
          added.set(target, seen.fields);
          return addChecked(seen, report, addresses);
        }}
      />
    </>
  );
  if (seen.kind === 'project') {
    const { project, request } = seen;
    return (
      <Review project={project} source={request.repository === undefined ? 'text' : 'repository'}>
        {seen.fields.get('from') === 'image' && (
          <p>The image starts as root, so Idunn writes a compose file for it. You can edit that later.</p>
        )}
        {launch(project.target, project.website !== null)}
      </Review>
    );
  }
  const { target, isWebsite = false, faults, obstacles } = seen.draft;
  return <Draft draft={seen.draft}>{launch(target, isWebsite, faults.length + obstacles.length > 0)}</Draft>;
}
