import type { ContainerStatus } from '@idunn/client';
import {
  containerImage,
  containerPorts,
  containerState,
  imageNotes,
  largeFolderText,
  unprotectedText,
  websiteProtection,
} from '@idunn/client/words';
import { Link } from 'wouter';
import { Ago } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { serviceLink, Table, type TabProps, Tag } from './bits.tsx';

function toneOf({ state, health, trouble }: ContainerStatus): string {
  if (trouble !== null) return 'bad';
  if (state === 'unknown' || health === 'starting') return 'warn';
  return state === 'running' ? 'good' : '';
}

/** The containers of a Compose project. Renders nothing for any other service. */
export function Containers({ status: { target, project } }: TabProps) {
  const maySeeLogs = mayOperate(useSession(), target);
  return (
    <>
      {project?.unknownBecause && <p className="notice warn">{project.unknownBecause}</p>}
      <Table
        title="Websites"
        rows={(project?.websites?.length ?? 0) > 1 ? project?.websites : undefined}
        columns={{
          Name: ({ name }) => name,
          Address: ({ urls }) => urls.join(', '),
          Container: ({ to }) => <code>{to}</code>,
          Protection: websiteProtection,
        }}
      />
      <Table
        title="Containers"
        rows={project?.containers}
        columns={{
          Name: ({ name, service }) =>
            maySeeLogs ? <Link href={serviceLink(target, { tab: 'log', process: service })}>{name}</Link> : name,
          State: (one) => (
            <>
              <Tag tone={toneOf(one)}>{containerState(one)}</Tag> {maySeeLogs && one.healthOutput}
            </>
          ),
          Since: ({ since }) => since && <Ago at={since} />,
          Restarts: ({ restarts }) => restarts,
          Image: (one) => <code>{containerImage(one)}</code>,
          Ports: containerPorts,
        }}
      />
      <Unprotected paths={project?.unprotected} />
      {[...(project?.largeFolders ?? []).map(largeFolderText), ...imageNotes(target, project)].map((text) => (
        <p key={text} className="notice">
          {text}
        </p>
      ))}
    </>
  );
}

export const Unprotected = ({ paths = [] }: { readonly paths: readonly string[] | undefined }) =>
  paths.length > 0 && <p className="notice warn">{unprotectedText(paths)}</p>;
