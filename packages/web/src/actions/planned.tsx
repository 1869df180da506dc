// The dialogs for deploying and rolling back. Both show the daemon's plan before the user confirms.
import type { Answer, AnyPlanAnswer, BatchPlan, Releases } from '@idunn/client';
import { isInStages } from '@idunn/client/words';
import { IMAGE_LAYERS_PATH } from '@idunn/schemas/traits';
import { useEffect, useState } from 'react';
import { Link } from 'wouter';
import { post, useAnswer } from '../api.ts';
import { Command } from '../components/form.tsx';
import { dateTimeText, Refusal } from '../components/index.ts';
import { useTarget } from '../live/index.ts';
import { mayOperate, useSession } from '../session.ts';
import { serviceLink } from '../views/service/bits.tsx';
import { withoutColours } from '../views/timeline/bits.tsx';
import { useRecentCode } from '../views/timeline/deployments.ts';
import type { ActionOf } from './action.ts';
import { Dialog, type FormProps } from './dialog.tsx';
import { forcedUpOrder, lookOrder, rollbackOrder, upOrder } from './orders.ts';
import { Plan } from './plan.tsx';

/**
 * Fetches the plan for `body`, and again whenever `turn` changes. A `body` of `false` fetches nothing. Returns `null`
 * while the plan loads, so that an earlier plan is never shown.
 */
function usePlan<T>(path: string, body: object | false, turn = 0): Answer<T> | null {
  const key = JSON.stringify([body, turn]);
  const [last, setLast] = useState<{ key: string; answer: Answer<T> } | null>(null);
  useEffect(() => {
    if (body === false) return undefined;
    const asking = new AbortController();
    void post<T>(path, body, asking.signal).then((answer) => asking.signal.aborted || setLast({ key, answer }));
    return () => asking.abort();
  }, [path, key]);
  return last?.key === key ? last.answer : null;
}

const Planning = () => <p role="status">Checking what would change…</p>;

interface AheadProps {
  readonly target: string;
  readonly isFrozen?: boolean;
  readonly isDown?: boolean;
}

/** Shows what a command must wait for, such as a running transaction or a freeze. */
export function Ahead({ target, isFrozen = true, isDown = false }: AheadProps) {
  const { transaction = null, freezes = [], staged } = useTarget(target) ?? {};
  const cancels = isDown && staged !== undefined && isInStages(staged);
  const notes = [
    ...(cancels ? ['It cancels the rollout that is under way.'] : []),
    ...(cancels || transaction === null ? [] : [`It waits for the change of ${target} that is under way.`]),
    ...(isFrozen ? freezes : []).map(({ by, reason }) => `It will wait on the freeze of ${by}: ${reason}`),
  ];
  return notes.map((note) => (
    <p key={note} className="notice wait">
      {note}
    </p>
  ));
}

export function Deploy({ action, onClose }: FormProps<ActionOf<'up'>>) {
  const { target } = action;
  const may = mayOperate(useSession(), target);
  const [typed, setTyped] = useState(action.ref ?? '');
  const [{ ref, turn }, setAsked] = useState({ ref: typed, turn: 0 });
  const { entries } = useRecentCode(target);
  const [noCache, setNoCache] = useState(action.noCache === true);
  const planned = usePlan<AnyPlanAnswer>('/v1/plan', may && { target, ref: ref || null }, turn);
  const plan = planned?.ok ? planned.value : null;
  const isTied =
    plan?.schema === 'idunn.plan/v1' && plan.graph?.dependencies.some(({ provider }) => provider !== null) === true;
  const ordered = usePlan<BatchPlan>(
    '/v1/batches/plan',
    isTied && { targets: [{ target, ref: plan.package?.digest ?? plan.source.commit }] },
    turn,
  );
  const batch = ordered?.ok ? ordered.value : null;
  const refused = [planned, ordered].find((answer) => answer?.ok === false);
  const needsFiles = plan?.prebuilt !== undefined && !plan.source.authorization?.build;
  const isShown = plan !== null && (!isTied || batch !== null);
  const earlier = entries?.find(
    (one) => one.commit === plan?.source.commit && !one.isOfSettings && one.tone !== 'plain',
  );
  const orderFor = (commit: string) => {
    if (action.isLook) return lookOrder(target, commit, noCache);
    return action.isForced ? forcedUpOrder(target, commit, noCache) : upOrder(target, commit, batch, noCache);
  };
  const order =
    isShown && !needsFiles && typed.trim() === ref ? orderFor(plan.package?.digest ?? plan.source.commit) : null;
  return (
    <Dialog action={action} order={order} isRisky={action.isForced ?? earlier?.tone === 'bad'} onClose={onClose}>
      {action.isLook && (
        <p className="notice info">
          Idunn builds and rehearses this version, and then stops. You can use it in your browser, on a copy of the real
          data. Nothing below happens until you take it live.
        </p>
      )}
      {action.isForced && (
        <p className="notice warn">This version goes live even if the rehearsal finds it broken again.</p>
      )}
      {plan && earlier?.tone === 'bad' && (
        <p className="notice bad">
          This commit failed {dateTimeText(earlier.at)}: {withoutColours(earlier.detail ?? earlier.title)}
        </p>
      )}
      <form
        hidden={action.isStart ?? action.isForced}
        className="row ref"
        onSubmit={(event) => {
          event.preventDefault();
          setAsked({ ref: typed.trim(), turn: turn + 1 });
        }}
      >
        <label htmlFor="ref">Commit</label>
        <input
          id="ref"
          value={typed}
          placeholder="the newest"
          spellCheck={false}
          onChange={(event) => setTyped(event.target.value)}
        />
        <button type="submit" className={typed.trim() === ref ? '' : 'primary'} disabled={!may}>
          {typed.trim() === ref ? 'Check again' : 'Check'}
        </button>
      </form>
      {refused ? (
        <Refusal refusal={refused.refusal} />
      ) : isShown ? (
        <Plan plan={plan} batch={batch} />
      ) : (
        may && <Planning />
      )}
      {needsFiles && (
        <div className="notice warn">
          This service takes prebuilt artifacts, which only the command can bring.
          <Command text={`idunn up ${target} ${artifactOptions(plan)}`} />
        </div>
      )}
      {plan?.steps.some(({ cache }) => cache !== undefined) && (
        <label>
          <input type="checkbox" checked={noCache} onChange={(event) => setNoCache(event.target.checked)} /> Run cached
          steps again
        </label>
      )}
      <Ahead target={target} isFrozen={!action.isLook} />
    </Dialog>
  );
}

type Release = Releases['releases'][number];

const ROLES = { admitted: 'live now', down: 'served last', previous: 'served before', earlier: '' } as const;

export function Rollback({ action, onClose }: FormProps<ActionOf<'rollback'>>) {
  const { target } = action;
  const may = mayOperate(useSession(), target);
  const status = useTarget(target);
  const running = status?.transaction?.kind;
  // While a deployment runs, "previous" could mean two releases. So the user must choose, as on the command line.
  const [mustChoose] = useState(running === 'deploy' || running === 'rollback');
  const listed = useAnswer<Releases>(`/v1/targets/${target}/releases`);
  const releases = listed?.ok ? listed.value.releases : [];
  const { entries, codeOf } = useRecentCode(target);
  const factsOf = ({ role, release, admittedAt, reason, transaction }: Release): string => {
    const isOfSettings = entries?.some((one) => one.transaction === transaction && one.isOfSettings);
    const good = release === status?.watch?.lastGood?.release && 'last good version';
    return [good, ROLES[role], isOfSettings && 'new settings', dateTimeText(admittedAt), reason]
      .filter(Boolean)
      .join(' · ');
  };
  const [chosen, choose] = useState(action.to);
  // A remedy names a release by the first digits of its digest.
  const named = releases.find(({ release }) => release.startsWith(`sha256:${chosen}`))?.release ?? chosen;
  const to = named ?? (mustChoose ? undefined : releases.find(({ role }) => role === 'previous')?.release);
  const wanted = releases.find(({ release }) => release === to);
  const planned = usePlan<AnyPlanAnswer>('/v1/plan/rollback', may && to !== undefined && { target, to });
  const refused = [listed, planned].find((answer) => answer?.ok === false);
  const none =
    releases.length > 1
      ? `${target} has moved, so choose the version.`
      : `${target} has no earlier version on its machine.`;
  const why = mustChoose ? 'A deployment is under way, so choose the version.' : none;
  return (
    <Dialog
      action={action}
      order={planned?.ok && to !== undefined ? rollbackOrder(target, to) : null}
      onClose={onClose}
    >
      <label className="field">
        Version
        <select value={to ?? ''} onChange={(event) => choose(event.target.value)}>
          {to === undefined && <option value="">Choose one</option>}
          {releases.map((one) => (
            <option key={one.release} value={one.release}>
              {one.image ?? codeOf(one.commit)} · {factsOf(one)}
            </option>
          ))}
        </select>
      </label>
      {wanted && <small className="muted sentence">{factsOf(wanted)}</small>}
      {refused && <Refusal refusal={refused.refusal} />}
      {planned?.ok === false && releases.length > 2 && <p>You can also choose another version above.</p>}
      {listed?.ok && to === undefined && <p className="notice">{why}</p>}
      {may && !refused && planned === null && (listed === null || to !== undefined) && <Planning />}
      {planned?.ok && (
        <>
          <Plan plan={planned.value} isRollback />
          {wanted && planned.value.schema === 'idunn.plan/v1' && planned.value.state && (
            <p>
              Migrations of later versions stay in the data. If this version cannot work with them,{' '}
              <Link href={serviceLink(target, { transaction: wanted.transaction })} onClick={onClose}>
                go back to its code and data
              </Link>
              .
            </p>
          )}
          <p className="muted">The next deployment takes the newest commit again, so revert or fix the cause first.</p>
        </>
      )}
      <Ahead target={target} />
    </Dialog>
  );
}

/** The `--artifact` options for a prebuilt service. An image's layers need none, because its archive includes them. */
const artifactOptions = ({ artifacts }: AnyPlanAnswer): string =>
  artifacts.flatMap(({ id, path }) => (path === IMAGE_LAYERS_PATH ? [] : `--artifact ${id}=FILE`)).join(' ');
