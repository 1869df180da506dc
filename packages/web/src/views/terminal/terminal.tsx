import './terminal.css';
import type { TargetStatus } from '@idunn/client';
import { containerState, containersIn } from '@idunn/client/words';
import { serverStoreOf } from '@idunn/schemas/traits';
import { lazy, Suspense, useState } from 'react';
import { useSearchParams } from 'wouter';
import { Empty } from '../../components/empty.tsx';
import { Section } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import type { TabProps } from '../service/bits.tsx';
import type { ShellChoice, ShellEnd } from './connection.ts';

const Screen = lazy(() => import('./screen.tsx'));

/** Why Idunn ended a shell, by the refusal's `detail.cause`. */
const CAUSES: Readonly<Record<string, string>> = {
  fenced: 'the app was deployed or restarted',
  'service-stopped': 'the app was stopped, deployed or restarted',
  'service-died': 'the app has exited',
  'caller-gone': 'this tab did not answer for two minutes',
  'daemon-stopped': 'Idunn is restarting',
  'connection-lost': 'the connection to the app’s server was lost',
};

function Ending({ end }: { readonly end: ShellEnd }) {
  const notice = (text: string, tone = 'warn') => (
    <p className={`notice ${tone}`} role="status">
      {text}
    </p>
  );
  if (end.kind === 'lost')
    return notice('The terminal has ended, because the connection was lost or you were logged out.');
  if (end.kind === 'exited')
    return notice(`The shell has exited${end.exitCode ? ` with code ${end.exitCode}` : ''}.`, '');
  if (end.refusal.code === 'exec-not-serving') {
    return notice('A terminal needs a running app or container. Start it, or read under Logs why it stopped.');
  }
  const { cause = '' } = (end.refusal.detail ?? {}) as { cause?: string };
  const because = CAUSES[cause];
  return because ? notice(`The terminal has ended, because ${because}.`) : <Refusal refusal={end.refusal} />;
}

/** Whether a service may have data. The status cannot rule that out if it runs on another member of a region. */
const mayHaveData = (status: TargetStatus): boolean =>
  status.admitted === null || status.lease !== null || serverStoreOf(status) !== undefined;

function hintFor(status: TargetStatus, withLease: boolean): string {
  if (containersIn(status).length > 0) return 'A shell in the container, as its user. It can change the live data.';
  const data = withLease ? 'It can change the live data.' : 'The data is read-only.';
  return `A shell with the app’s user, files and variables. ${mayHaveData(status) ? data : ''}`;
}

export default function TerminalTab({ status }: TabProps) {
  const { target } = status;
  const [address, setAddress] = useSearchParams();
  const [withLease, setWithLease] = useState(false);
  const [choice, setChoice] = useState<ShellChoice | null>(null);
  const [hasStarted, setStarted] = useState(false);
  const [end, setEnd] = useState<ShellEnd | null>(null);
  if (!mayOperate(useSession())) return <Empty title="Only admins can open a terminal" />;

  const isOpen = choice !== null && end === null;
  const containers = containersIn(status);
  const chosen =
    containers.find(({ name }) => name === (isOpen ? choice.container : address.get('container'))) ??
    containers.find(({ isWebsite }) => isWebsite) ??
    containers.find(({ state }) => state === 'running');
  function toggle(): void {
    setStarted(false);
    setEnd(null);
    setChoice(isOpen ? null : { target, withLease, ...(chosen && { container: chosen.name }) });
  }
  const controls = (
    <>
      {isOpen && <span className={hasStarted ? 'tag good' : 'tag'}>{hasStarted ? 'Connected' : 'Connecting…'}</span>}
      {containers.length > 0 && (
        <select
          aria-label="Container"
          value={chosen?.name}
          disabled={isOpen}
          onChange={(event) => setAddress({ tab: 'terminal', container: event.target.value }, { replace: true })}
        >
          {containers.map((one) => (
            <option key={one.name} value={one.name}>
              {one.state === 'running' ? one.name : `${one.name} (${containerState(one)})`}
            </option>
          ))}
        </select>
      )}
      {containers.length === 0 && mayHaveData(status) && (
        <label>
          <input type="checkbox" checked={withLease} disabled={isOpen} onChange={() => setWithLease(!withLease)} />{' '}
          Allow changes to the data
        </label>
      )}
      <button type="button" className={isOpen ? undefined : 'primary'} onClick={toggle}>
        {isOpen ? 'Close terminal' : 'Open terminal'}
      </button>
    </>
  );
  return (
    <Section title="Terminal" hint={hintFor(status, withLease)} action={controls}>
      {end && <Ending end={end} />}
      {choice && (isOpen || hasStarted) && (
        <Suspense>
          <Screen choice={choice} onStarted={() => setStarted(true)} onEnd={setEnd} />
        </Suspense>
      )}
      <small className="muted">
        Leaving this tab ends the shell and what it started. The timeline shows who opened it, but not what was typed.
        {isOpen && <span className="wide-only"> Shift-Tab moves the focus out.</span>}
      </small>
    </Section>
  );
}
