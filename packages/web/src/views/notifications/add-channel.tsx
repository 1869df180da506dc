import type { Answer } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { listIn, nameIn, textIn } from '../../components/typed.ts';

/** For each kind of channel: its title, the label of its secret address, and an example of that address. */
const KINDS = {
  slack: ['Slack', 'Webhook URL', 'https://hooks.slack.com/services/…'],
  discord: ['Discord', 'Webhook URL', 'https://discord.com/api/webhooks/…'],
  mattermost: ['Mattermost', 'Webhook URL', 'https://HOST/hooks/…'],
  telegram: ['Telegram', 'Bot token', '123456:ABC…, from @BotFather'],
  ntfy: ['ntfy (push to a phone)', 'Topic URL', 'https://ntfy.sh/TOPIC'],
  mail: ['Email', 'SMTP URL', 'smtp://USER:PASSWORD@HOST:587'],
  webhook: ['Webhook (JSON to your own URL)', 'Webhook URL', 'https://example.org/hooks/idunn'],
  heartbeat: ['Heartbeat (a monitor that Idunn calls every minute)', 'Ping URL', 'https://hc-ping.com/…'],
} as const;

export function AddChannel(props: { readonly onDone: (answer: unknown) => void; readonly onClose: () => void }) {
  const [kind, setKind] = useState<keyof typeof KINDS>('slack');
  const [, label, example] = KINDS[kind];
  async function send(form: FormData): Promise<Answer<unknown>> {
    const [name, from] = [nameIn(form, 'name') || undefined, textIn(form, 'from') || undefined];
    const body = { kind, name, from, url: textIn(form, 'url'), deployments: form.has('deployments') };
    const answer = await post('/v1/notify', { ...body, ...(form.has('to') && { to: listIn(form, 'to') }) });
    if (answer.ok) return answer;
    // The daemon's remedies name command-line options, so replace them with advice about the form's fields.
    const remedy = answer.refusal.remedy.replace(/.* --\w.*/, `Check the fields. “${label}” looks like ${example}`);
    return { ok: false, refusal: { ...answer.refusal, remedy: remedy.replace(', in quotes', '') } };
  }
  return (
    <FormDialog title="Add a channel" submitLabel="Test and add" send={send} {...props}>
      <Field label="Send to">
        <select value={kind} onChange={(event) => setKind(event.target.value as typeof kind)}>
          {Object.entries(KINDS).map(([value, [title]]) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
      </Field>
      <TextField label={label} name="url" placeholder={example} hint="Idunn never shows it again." required />
      {kind === 'telegram' && (
        <TextField label="Chat ID" name="to" hint="See api.telegram.org/botTOKEN/getUpdates." required />
      )}
      {kind === 'mail' && <TextField label="Recipients" name="to" type="email" multiple required />}
      {kind === 'mail' && <TextField label="Sender (optional)" name="from" type="email" />}
      <TextField label="Name (optional)" name="name" hint="It replaces a channel of the same name." />
      {kind === 'webhook' && <p>Idunn posts a JSON document when an incident opens, and when it closes.</p>}
      {kind !== 'heartbeat' && kind !== 'webhook' && (
        <label>
          <input type="checkbox" name="deployments" /> Also announce deployments and rollbacks
        </label>
      )}
      <p className="muted">Idunn sends a test message, and adds the channel only if that arrives.</p>
    </FormDialog>
  );
}
