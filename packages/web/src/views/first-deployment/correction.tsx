import type { Answer, CorrectFirstRequest, FirstDeploymentAnswer } from '@idunn/client';
import { type FormEvent, useEffect, useRef, useState } from 'react';
import { Link } from 'wouter';
import { commandLine } from '../../actions/orders.ts';
import { post } from '../../api.ts';
import { Command, Section, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { textIn } from '../../components/typed.ts';
import { ProxyNetwork } from '../compose-file/proxy-network.tsx';
import { ShareNetwork } from '../links/dialogs.tsx';
import { AskedFields, askedFor, VariableFields } from '../new-service/fields.tsx';
import { variablesIn } from '../new-service/wishes.ts';
import { serviceLink } from '../service/bits.tsx';
import { deployIfReady, firstPath } from './requests.ts';
import { Trial, useTrial } from './trial.tsx';

const SETTINGS = [
  ['website', 'Website', 'A container and the port on which it listens, such as web:3000.'],
  ['containerPort', 'Container port', 'Where the app listens. If empty, Idunn uses the port that the image exposes.'],
  ['health', 'Health path', 'Answers 200 while the app is healthy.'],
] as const;

interface Props {
  readonly first: FirstDeploymentAnswer;
  readonly isPasted: boolean;
  readonly onSent: () => void;
}

/** A form that corrects the settings and variables of a service that has never been live, and then deploys it. */
export function Correction({ first, isPasted, onSent }: Props) {
  const { target, stage, unusedVariables } = first;
  const trial = useTrial(target, first.trial !== null);
  const found = trial?.answer?.ok ? trial.answer.value : null;
  const hasCorrections = found !== null && found.corrections.length > 0;
  // Hide the settings if the trial has corrections, because the fields would show the values that those replace.
  const settings: FirstDeploymentAnswer['settings'] = hasCorrections ? {} : first.settings;
  const { isPending, refusal, submit } = useSubmit();
  const form = useRef<HTMLFormElement>(null);
  const isApplied = useRef(false);
  // Submit the form automatically if the trial passed without findings, because the user has already asked to deploy.
  const goesOn = stage === 'waiting' && found?.works === true && found.findings.length === 0;
  useEffect(() => void (goesOn && form.current?.requestSubmit()), [goesOn]);

  async function send(event: FormEvent<HTMLFormElement>): Promise<Answer<unknown>> {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const variables = variablesIn(fields);
    if (!variables.ok) return variables;
    const changed = Object.entries(settings).filter(([name, value]) => textIn(fields, name) !== value);
    const request: CorrectFirstRequest = {
      variables: variables.value,
      settings: Object.fromEntries(changed.map(([name]) => [name, textIn(fields, name)])),
      ...(found !== null && found.id !== null && !isApplied.current && { trial: found.id }),
    };
    const saved = await post<FirstDeploymentAnswer>(firstPath(target), request);
    isApplied.current ||= saved.ok;
    const begun = await deployIfReady(saved);
    if (begun.ok) onSent();
    return begun;
  }

  const verb = hasCorrections ? 'Apply and deploy' : stage === 'failed' ? 'Deploy again' : 'Deploy';
  return (
    <Section title={stage === 'failed' ? 'Correct it' : 'Before it starts'}>
      <form ref={form} className="stack" onSubmit={(event) => void submit(() => send(event))}>
        {trial && <Trial {...trial} />}
        <AskedFields asked={askedFor(hasCorrections ? found.asked : first.asked)} required={hasCorrections} />
        {unusedVariables.length > 0 && (
          <p className="notice warn">
            No container gets {unusedVariables.join(', ')}. The compose file must name a variable under “environment”.
          </p>
        )}
        {SETTINGS.filter(([name]) => name in settings).map(([name, label, hint]) => (
          <TextField key={name} name={name} label={label} hint={hint} defaultValue={settings[name]} />
        ))}
        <VariableFields />
        <p className="muted">
          {isPasted ? (
            <Link href={serviceLink(target, { tab: 'file' })}>Edit the compose file</Link>
          ) : (
            'If the app itself is at fault, fix it at its source. Idunn deploys the newest version. '
          )}
          {first.commit === null && !isPasted && (
            <Link href={`/new?again=${target}`}>Change how it is built and started</Link>
          )}
        </p>
        {refusal && <Refusal refusal={refusal} />}
        <div className="row answers">
          <button
            type="submit"
            className="primary"
            disabled={isPending || (first.trial === 'needed' && !trial?.answer)}
          >
            {isPending ? 'Starting…' : verb}
          </button>
        </div>
      </form>
    </Section>
  );
}

/** Shows the command that gives the missing grants. Only the command line lets a project reach the machine (I11). */
export function Permission({ first: { target, commit, neededGrants }, isPasted, onSent }: Props) {
  const grants = neededGrants.flatMap(({ grant }) => ['--grant', grant]);
  // A shared network reaches other projects and not the machine, so the page may grant it.
  const networks = neededGrants.flatMap(({ grant }) => /^shared-network:(.+)/.exec(grant)?.[1] ?? []);
  const [sharing, setSharing] = useState<string | null>(null);
  return (
    <Section title="It needs your permission" hint="The compose file asks for access to the server.">
      <ul>
        {neededGrants.map(({ grant, because }) => (
          <li key={grant}>{because}</li>
        ))}
      </ul>
      <ProxyNetwork grants={neededGrants} />
      {networks.map((network) => (
        <p key={network}>
          <button type="button" onClick={() => setSharing(network)}>
            Share the network {network}
          </button>
        </p>
      ))}
      {sharing && <ShareNetwork target={target} network={sharing} onDone={onSent} onClose={() => setSharing(null)} />}
      <p>If you trust the file, run this on your own computer. It also deploys.</p>
      <Command text={commandLine(['up', target, ...(commit === null ? [] : ['--ref', commit]), ...grants])} />
      <div className="row spread">
        <p className="muted">
          Or take those lines out of{' '}
          {isPasted ? <Link href={serviceLink(target, { tab: 'file' })}>the compose file</Link> : 'the file, and push'}.
        </p>
        <button type="button" onClick={onSent}>
          Check again
        </button>
      </div>
    </Section>
  );
}
