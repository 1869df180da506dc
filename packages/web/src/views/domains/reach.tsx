import './reach.css';
import type { DomainList, RouteChange, TargetStatus } from '@idunn/client';
import { post } from '../../api.ts';
import { Address } from '../../components/address.tsx';
import { useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { ALL_ADDRESSES, LOOPBACK } from '../fleet/cells.ts';

interface Props {
  readonly status: TargetStatus;
  readonly list: DomainList;
  readonly onDone?: (change: RouteChange) => void;
}

/** A service's address, and who can reach it there. */
export function Reach({ status, list: { target, domains, server, password, login }, onDone }: Props) {
  const { isPending, refusal, submit } = useSubmit();
  const may = mayOperate(useSession());
  const url = status.url ?? '';
  const [isOpen, isClosed, [domain]] = [ALL_ADDRESSES.test(url), LOOPBACK.test(url), domains];
  const port = /:(\d+)(?:\/|$)/.exec(url)?.[1] ?? '80';

  async function toggle(): Promise<void> {
    const done = await submit(() => post<RouteChange>(`/v1/targets/${target}/domains`, { openPort: isClosed }));
    if (done.ok) onDone?.(done.value);
  }

  return (
    <div className="stack">
      <p className="reach-address">{isClosed ? url : <Address status={status} />}</p>
      {domain && (
        <p>
          {domain.dns.detail} {domain.certificate?.valid === false && 'It has no certificate yet.'}
        </p>
      )}
      {isClosed && <p>Only programs on the server itself reach this address.</p>}
      {isOpen && (
        <>
          <p>
            Anyone who can reach the server{password && ' and has the password'}
            {login && ' and logs in'} can open it. {url.startsWith('http:') && 'The connection is not encrypted.'}
          </p>
          <p className="muted">
            Idunn has not tried it from outside. If it does not open, allow TCP port {port} in your firewall.{' '}
            {server?.isPrivate !== false &&
              'Idunn sees no public address on the server. If your provider shows one, use that with the same port.'}
          </p>
        </>
      )}
      {refusal && <Refusal refusal={refusal} />}
      {may && !domain && url.startsWith('http:') && (isOpen || isClosed) && (
        <div className="row">
          <button type="button" disabled={isPending || status.transaction !== null} onClick={() => void toggle()}>
            {isOpen ? `Close port ${port}` : `Open port ${port} to anyone`}
          </button>
        </div>
      )}
    </div>
  );
}
