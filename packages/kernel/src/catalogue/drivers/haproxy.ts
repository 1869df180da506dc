import { entries, systemRetryable, userFinal } from '../entry.ts';

export const haproxyErrors = entries({
  'haproxy-not-running': systemRetryable({
    reason: 'No HAProxy listens on the master socket.',
    remedy: 'Run systemctl start haproxy. If it runs, name its socket (-S) as haproxy.socket in fleet.toml.',
  }),
  'haproxy-unreachable': systemRetryable({
    reason: 'HAProxy’s master socket gave no usable answer.',
    remedy: 'Run systemctl status haproxy. Idunn’s user must be allowed to use the socket that -S names.',
  }),
  'haproxy-not-reloaded': systemRetryable({
    reason: 'HAProxy does not run the configuration that Idunn wrote.',
    remedy: 'Run journalctl -u haproxy and fix what it names; idunn doctor checks that it reads Idunn’s directory.',
  }),
  'haproxy-busy': systemRetryable({
    reason: 'HAProxy needs a reload, and another route’s requests are held.',
    remedy: 'Wait for the other deployment; Idunn tries again.',
  }),
  'haproxy-configuration-invalid': userFinal({
    reason: 'HAProxy’s check refuses the configuration of the routes; what serves is unchanged.',
    remedy: 'Fix the field of the binding or the certificate that the message names, and run idunn up again.',
  }),
  'haproxy-file-edited': systemRetryable({
    reason: 'Idunn’s file in HAProxy’s directory was edited by hand, and a new build would overwrite the edit.',
    remedy: 'Move the edit to the binding or to haproxy.cfg, and delete the file. Idunn writes it again.',
  }),
  'haproxy-files-not-written': systemRetryable({
    reason: 'Idunn cannot write its files in HAProxy’s directory.',
    remedy: 'Make the directory that haproxy.directory names, give it to Idunn’s user, and free space on its disk.',
  }),
});
