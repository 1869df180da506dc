import type { Answer, Webhook } from '@idunn/client';
import { isPublicHook, span, webhookPlaces, whyPushSkipped } from '@idunn/client/words';
import { useEffect, useState } from 'react';
import { post } from '../../api.ts';
import { Command, FormDialog, Section } from '../../components/form.tsx';
import { Copy, Digest, Refusal } from '../../components/index.ts';
import { DashboardDomainForm } from '../domains/dashboard-domain.tsx';
import { Facts } from '../service/bits.tsx';
import { Locked, OnOff, type SettingsCardProps, type SettingsDialogProps, SwitchDialog } from './change-dialog.tsx';

export function DeployOnPush({ settings, status: { poll }, button }: SettingsCardProps) {
  const { target, deployOnPush: isOn, repository, previews, locked } = settings;
  const checks = poll?.state === 'paused' ? 'Paused until the app runs' : poll && `Every ${span(poll.everyMs)}`;
  return (
    <Section
      title="Deploy on push"
      hint={`Deploys each new commit on ${repository?.branch ?? 'your branch'}.`}
      action={!locked['deployOnPush'] && button(isOn ? 'Turn off' : 'Turn on', PushDialog)}
    >
      <Facts
        of={{
          Status: <OnOff isOn={isOn} />,
          'Idunn checks': isOn && checks,
          'Newest commit': isOn && poll?.head && <Digest value={poll.head} />,
          Skipped: isOn && poll?.skipped && `Idunn did not deploy that commit: ${whyPushSkipped(poll.skipped)}.`,
        }}
      />
      <Locked reason={locked['deployOnPush']} />
      {isOn && poll?.refusal && <Refusal refusal={poll.refusal} />}
      {(isOn || previews) && <WebhookFacts target={target} />}
    </Section>
  );
}

function PushDialog(props: SettingsDialogProps) {
  const deployOnPush = !props.settings.deployOnPush;
  return (
    <SwitchDialog {...props} title={`Turn ${deployOnPush ? 'on' : 'off'} deploy on push`} edit={{ deployOnPush }} />
  );
}

const NoDomain = ({ onReady }: { readonly onReady: () => void }) => (
  <div className="notice">
    <p>
      Without a webhook, Idunn still finds each push at its next check. A webhook ends that wait, but your Git host can
      send one only if this dashboard has a domain.
    </p>
    <DashboardDomainForm onReady={onReady} />
  </div>
);

function WebhookFacts({ target }: { readonly target: string }) {
  const [answer, setAnswer] = useState<Answer<Webhook> | null>(null);
  const [isShown, setShown] = useState(false);
  const [isReplacing, setReplacing] = useState(false);
  const path = `/v1/targets/${target}/webhook`;
  const read = (): void => void post<Webhook>(path, {}).then(setAnswer);
  useEffect(read, [path]);
  if (answer === null) return null;
  if (!answer.ok) return <Refusal refusal={answer.refusal} />;
  const { url, secret, forge } = answer.value;
  if (url === null || !isPublicHook(url)) return <NoDomain onReady={read} />;
  const secretLine = (
    <div className="row">
      <code>{isShown ? secret : '••••••••••••'}</code>
      <Copy text={secret} label="the secret" />
      <button type="button" className="quiet small" onClick={() => setShown(!isShown)}>
        {isShown ? 'Hide' : 'Show'}
      </button>
      <button type="button" className="quiet small" onClick={() => setReplacing(true)}>
        Replace
      </button>
    </div>
  );
  return (
    <>
      <h3>Webhook</h3>
      <p className="muted">Paste the address and the secret into your repository, and a push takes effect at once.</p>
      <Facts
        of={{
          Address: <Command text={url} label="the address" />,
          Secret: secretLine,
          Where: webhookPlaces(forge).map((place) => <p key={place}>{place}</p>),
        }}
      />
      {isReplacing && (
        <FormDialog
          title="Replace the webhook’s secret"
          submitLabel="Replace"
          command={['webhook', target, '--rotate']}
          send={() => post<Webhook>(path, { rotate: true })}
          onDone={(value) => setAnswer({ ok: true, value })}
          onClose={() => setReplacing(false)}
        >
          <p>The old secret stops working at once. Paste the new one into your repository.</p>
        </FormDialog>
      )}
    </>
  );
}
