import type { NotifyChannels } from '@idunn/client';
import { useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { Empty } from '../../components/empty.tsx';
import { FormDialog, Section, useSubmit } from '../../components/form.tsx';
import { Ago, Health, Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { AddChannel } from './add-channel.tsx';

export default function Notifications() {
  const may = mayOperate(useSession());
  const [changed, setChanged] = useState<unknown>();
  const [isAdding, setAdding] = useState(false);
  const listed = useAnswer<NotifyChannels>(may ? '/v1/notify' : null, changed);
  const channels = listed?.ok ? listed.value.channels : null;
  return (
    <div className="stack">
      <div className="row spread">
        <h1>Notifications</h1>
        <button type="button" className="primary" disabled={!may} onClick={() => setAdding(true)}>
          Add channel
        </button>
      </div>
      {!may && <p className="notice warn">Only an operator can see and change where notifications go.</p>}
      {listed?.ok === false && <Refusal refusal={listed.refusal} />}
      {channels?.length === 0 && (
        <Empty title="Nobody is notified">
          Add a chat, a phone or a mailbox, to hear when a service or a backup fails.
        </Empty>
      )}
      {channels?.map((one) => (
        <Channel key={one.name} {...one} onChange={setChanged} />
      ))}
      {isAdding && <AddChannel onDone={setChanged} onClose={() => setAdding(false)} />}
    </div>
  );
}

type ChannelProps = NotifyChannels['channels'][number] & { readonly onChange: (answer: unknown) => void };

function Channel({ name, kind, isInFleetFile, address, deployments, last, waiting, onChange }: ChannelProps) {
  const { isPending, refusal, submit } = useSubmit();
  const [isRemoving, setRemoving] = useState(false);
  const gets = kind === 'heartbeat' ? 'a call every minute' : `incidents${deployments ? ' and deployments' : ''}`;
  const test = (): void => void submit(() => post('/v1/notify/test', { name })).then(onChange);
  const buttons = (
    <>
      <button type="button" disabled={isPending} onClick={test}>
        {isPending ? 'Sending…' : 'Send a test'}
      </button>
      {isInFleetFile ? (
        <span className="tag">set in fleet.toml</span>
      ) : (
        <button type="button" onClick={() => setRemoving(true)}>
          Remove
        </button>
      )}
    </>
  );
  return (
    <Section title={name} hint={`${address} gets ${gets}.`} action={buttons}>
      <p className="row" role="status">
        {last ? (
          <Health health={last.outcome === 'delivered' ? 'healthy' : 'unhealthy'} word={last.outcome} />
        ) : (
          'No message since Idunn started.'
        )}
        {last && <Ago at={last.at} />}
        {last?.outcome !== 'delivered' && last?.answer}
        {waiting > 0 && <span className="tag">{waiting} waiting</span>}
      </p>
      {last?.outcome === 'rejected' && (
        <p className="notice warn">It gets nothing. Add it again under this name with a new URL, or remove it.</p>
      )}
      {refusal && <Refusal refusal={refusal} />}
      {isRemoving && (
        <FormDialog
          title={`Remove ${name}?`}
          submitLabel="Remove"
          danger
          command={['notify', 'remove', name]}
          send={() => post('/v1/notify/remove', { name })}
          onDone={onChange}
          onClose={() => setRemoving(false)}
        >
          <p>It gets no more messages, and Idunn forgets its URL.</p>
        </FormDialog>
      )}
    </Section>
  );
}
