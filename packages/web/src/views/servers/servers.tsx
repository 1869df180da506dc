import type { ServerAdded, ServerList } from '@idunn/client';
import { useEffect, useState } from 'react';
import { Link } from 'wouter';
import { openAction } from '../../actions/action-button.tsx';
import { useAnswer } from '../../api.ts';
import { after } from '../../clock.ts';
import { Section } from '../../components/form.tsx';
import { Health, Refusal } from '../../components/index.ts';
import { useTarget } from '../../live/index.ts';
import { mayOperate, seesAll, useSession } from '../../session.ts';
import { FileText } from '../new-service/draft.tsx';
import type { TabProps } from '../service/bits.tsx';
import { PRODUCTS } from './add-server.ts';
import { ServerSummary } from './database.tsx';
import { AddDatabase, StartEmpty } from './dialogs.tsx';

const LOOK_EVERY_MS = 1_000;
const TITLES = Object.values(PRODUCTS).map(({ title }) => title);
const HINT = `Run a ${TITLES.slice(0, -1).join(', ')} or ${TITLES.at(-1)} server beside this app.`;

export function Servers({ status, version }: TabProps) {
  const { target: app, parts = [], partOf, static: site, admitted } = status;
  const may = mayOperate(useSession());
  const [dialog, setDialog] = useState<'add' | 'empty' | null>(null);
  const [added, setAdded] = useState<ServerAdded | null>(null);
  const [turn, setTurn] = useState(0);
  const path = parts.length > 0 ? `/v1/targets/${app}/servers` : null;
  const listed = useAnswer<ServerList>(path, [version, parts.length, dialog, turn].join());
  const servers = listed?.ok ? listed.value.servers : [];
  const has = (state: string): boolean => servers.some((one) => one.state === state);
  useEffect(() => (has('adding') ? after(LOOK_EVERY_MS, () => setTurn(turn + 1)) : undefined), [listed]);
  if (partOf)
    return (
      <Section title="Part of">
        <Part target={partOf} />
      </Section>
    );
  // Hide the section where no database can be added. A Compose project declares its databases in its compose file.
  if ((site || status.project || status.server) && parts.length === 0) return null;
  // Deploy the live commit again. If the recipe had to change, deploy the newest commit, which must bring that change.
  const ref = added?.recipe ? undefined : admitted?.revision;
  const deploy = (): void => (has('empty') ? setDialog('empty') : openAction({ kind: 'up', target: app, ref }));
  return (
    <Section
      title={parts.every(({ server }) => server) ? 'Databases' : 'Databases and other parts'}
      hint={parts.length === 0 && HINT}
      action={
        may && (
          <button type="button" onClick={() => setDialog('add')}>
            Add database
          </button>
        )
      }
    >
      {parts.map((part) => (
        <Part key={part.target} {...part} {...servers.find(({ target }) => target === part.target)} />
      ))}
      {listed?.ok === false && <Refusal refusal={listed.refusal} />}
      {may && (has('empty') || has('pending')) && (
        <div className="notice wait">
          {added?.recipe && <p>First commit this file to the repository. {app} cannot be deployed without it.</p>}
          {added?.recipe && <FileText title="The changed file" {...added.recipe} />}
          {added?.notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
          <button type="button" onClick={deploy}>
            Deploy to connect
          </button>
        </div>
      )}
      {dialog === 'add' && <AddDatabase app={app} onDone={setAdded} onClose={() => setDialog(null)} />}
      {dialog === 'empty' && <StartEmpty app={app} onClose={() => setDialog(null)} />}
    </Section>
  );
}

type PartProps = Partial<ServerList['servers'][number]> & Readonly<{ target: string; server?: string }>;

function Part({ target, server = '', state, variables = [], refusal }: PartProps) {
  const status = useTarget(target);
  const isLimited = !seesAll(useSession());
  const names = variables.join(', ') || 'its address';
  const use = {
    adding: 'Installing and starting…',
    unlinked: 'The app is not connected to it. Add it again to finish.',
    pending: `The app gets ${names} with its next deployment.`,
    empty: `The app gets ${names} with “Deploy to connect”. Until then, other deployments are refused.`,
    deployed: `The app gets ${names}.`,
  };
  return (
    <div>
      <div className="row">
        {status ? <Link href={`/services/${target}`}>{target}</Link> : target}
        {server && (
          <span>
            {PRODUCTS[server]?.title} {status && <ServerSummary status={status} />}
          </span>
        )}
        {status && <Health health={status.symptom?.health ?? status.health} hasNoCheck={status.hasNoCheck} />}
      </div>
      {!status && isLimited && <p className="muted">Your invitation does not cover it. An admin can add it.</p>}
      {status?.isShared && <p className="muted">Another app uses it too.</p>}
      {state && <p className="muted">{use[state]}</p>}
      {state === 'unlinked' && refusal && <Refusal refusal={refusal} />}
    </div>
  );
}
