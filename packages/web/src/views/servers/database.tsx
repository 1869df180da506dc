// The version, size and login of a database server, or of each database container of a Compose project.
import type { DatabaseList, DatabasePassword, TargetStatus } from '@idunn/client';
import { bytes, containersIn } from '@idunn/client/words';
import { DATABASES } from '@idunn/schemas/traits';
import { useState } from 'react';
import { Link } from 'wouter';
import { post, useAnswer } from '../../api.ts';
import { CommandLine, FleetCommand } from '../../components/command.tsx';
import { sshArgument } from '../../components/command-place.ts';
import { Section, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { usePlace } from '../../components/use-place.ts';
import { mayOperate, useSession } from '../../session.ts';
import { Facts, serviceLink, type TabProps } from '../service/bits.tsx';
import { PRODUCTS } from './add-server.ts';

type Database = DatabaseList['databases'][number];

function urlOf({ kind, user, host, port, database }: Database, password: string | null): string {
  const login = [user ?? '', ...(password === null ? [] : [password])].map(encodeURIComponent).join(':');
  return `${DATABASES[kind].scheme}://${login && `${login}@`}${host}:${port}/${encodeURIComponent(database ?? '')}`;
}

const useDatabases = (status: TargetStatus) => {
  const mayHaveAny = status.server !== undefined || containersIn(status).length > 0;
  return useAnswer<DatabaseList>(
    mayHaveAny ? `/v1/targets/${status.target}/databases` : null,
    status.admitted?.activation,
  );
};

/** A server's version and size, for its line on its app's page. */
export function ServerSummary({ status }: Pick<TabProps, 'status'>) {
  const listed = useDatabases(status);
  const [one] = listed?.ok ? listed.value.databases : [];
  return one && [one.version, one.bytes !== null && bytes(one.bytes)].filter(Boolean).join(' · ');
}

export function Databases({ status }: TabProps) {
  const listed = useDatabases(status);
  if (!listed?.ok) return listed && <Refusal refusal={listed.refusal} />;
  return listed.value.databases.map((one) => <DatabaseCard key={one.name} status={status} database={one} />);
}

function DatabaseCard({
  status: { target, server },
  database,
}: Readonly<{ status: TargetStatus; database: Database }>) {
  const { name, kind, version, host, port, user, hasPassword } = database;
  const isOperator = mayOperate(useSession());
  const [password, setPassword] = useState<string | null>(null);
  const { submit, refusal, isPending } = useSubmit();
  async function show(): Promise<void> {
    const shown = await submit(() => post<DatabasePassword>(`/v1/targets/${target}/databases/password`, { name }));
    if (shown.ok) setPassword(shown.value.password);
  }
  const hidden = isOperator ? (
    <button type="button" className="small" disabled={isPending} onClick={() => void show()}>
      Show password
    </button>
  ) : (
    <span className="muted">Only an admin can see it.</span>
  );
  const shell = PRODUCTS[kind]?.store ?? undefined;
  const opens = server ? server.backedUpWith : `${target} --container ${name}`;
  const facts = {
    Version: `${DATABASES[kind].title} ${version ?? '(version not known)'}`,
    'Size on disk': database.bytes === null ? 'not known' : bytes(database.bytes),
    Address: (
      <>
        <code>{port === null ? host : `${host}:${port}`}</code>{' '}
        <span className="muted">{server ? 'on its server only' : 'for the app’s other containers'}</span>
      </>
    ),
    Database: database.database && <code>{database.database}</code>,
    User: user && <code>{user}</code>,
    Password: hasPassword && (password === null ? hidden : <CommandLine line={password} />),
    URL: port !== null && <CommandLine line={urlOf(database, password)} />,
    'SQL shell': isOperator && shell && opens && <FleetCommand line={`idunn ${shell} shell ${opens}`} />,
    'Tunnel to it': isOperator && server && <Tunnel to={`${port}:${host}:${port}`} />,
  };
  const hint = server
    ? shell && 'This is the administrator’s login. The app gets a login of its own.'
    : 'The login is the one in the container’s settings.';
  return (
    <Section
      title={server ? 'Database' : `Database ${name}`}
      hint={hint}
      action={!server && <Link href={serviceLink(target, { tab: 'backups' })}>The app’s backups</Link>}
    >
      <Facts of={facts} />
      {refusal && <Refusal refusal={refusal} />}
    </Section>
  );
}

const Tunnel = ({ to }: { readonly to: string }) => <CommandLine line={`ssh -N -L ${to} ${sshArgument(usePlace())}`} />;
