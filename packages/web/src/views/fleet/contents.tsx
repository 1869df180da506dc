import type { ContainerStatus, TargetHealth, TargetStatus } from '@idunn/client';
import { Link } from 'wouter';
import { HEALTH_WORDS, Shape } from '../../components/index.ts';
import { PRODUCTS } from '../servers/add-server.ts';
import { serviceLink } from '../service/bits.tsx';
import { type ListedApp, nameInside } from './apps.ts';
import { HEALTHS } from './order.ts';

const CHIP_LIMIT = 6;

interface Chip {
  readonly name: string;
  readonly href: string;
  readonly health: TargetHealth;
  readonly word: string;
}

/** The databases, containers, other parts and previews of an app. */
export function Contents({ app: { status, parts, previews } }: { readonly app: ListedApp }) {
  const { target, project } = status;
  const href = serviceLink(target);
  const serverOf = (part: TargetStatus) => status.parts?.find((one) => one.target === part.target)?.server;
  const chipOf = (one: TargetStatus): Chip => {
    const name = nameInside(target, one);
    const product = name === serverOf(one) ? PRODUCTS[name]?.title : undefined;
    return { name: product ?? name, href: serviceLink(one.target), health: one.health, word: HEALTH_WORDS[one.health] };
  };
  const containers = project?.containers.filter(({ isOneOff, trouble }) => !isOneOff || trouble !== null) ?? [];
  return (
    <div className="app-card-contents">
      <Chips title="Containers" all={href} chips={containers.map((one) => containerChip(one, href))} />
      <Chips title="Databases" all={href} chips={parts.filter(serverOf).map(chipOf)} />
      <Chips title="Parts" all={href} chips={parts.filter((one) => !serverOf(one)).map(chipOf)} />
      <Chips title="Previews" all={serviceLink(target, { tab: 'previews' })} chips={previews.map(chipOf)} />
    </div>
  );
}

function containerChip({ name, state, health, trouble }: ContainerStatus, href: string): Chip {
  if (state === 'unknown') return { name, href, health: 'unknown', word: state };
  if (trouble !== null) return { name, href, health: 'unhealthy', word: trouble };
  if (health === 'starting') return { name, href, health: 'deploying', word: health };
  return { name, href, health: state === 'running' ? (health ?? 'healthy') : 'down', word: health ?? state };
}

/** A row of chips. The worst come first, so the limit hides no trouble. `all` leads to the whole list. */
function Chips(props: { readonly title: string; readonly all: string; readonly chips: readonly Chip[] }) {
  const { title, all, chips } = props;
  if (chips.length === 0) return null;
  const shown = chips.toSorted((a, b) => HEALTHS.indexOf(a.health) - HEALTHS.indexOf(b.health)).slice(0, CHIP_LIMIT);
  return (
    <div className="row" role="group" aria-label={title}>
      <small className="muted">{title}</small>
      {shown.map(({ name, href, health, word }) => (
        <Link key={href + name} href={href} className="app-chip">
          <Shape health={health} />
          <span className="one-line">{name}</span>{' '}
          <span className={health === 'healthy' ? 'unseen' : `one-line is-${health}`}>{word}</span>
        </Link>
      ))}
      {chips.length > shown.length && <Link href={all}>{chips.length - shown.length} more</Link>}
    </div>
  );
}
