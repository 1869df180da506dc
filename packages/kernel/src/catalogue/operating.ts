import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const operatingErrors = entries({
  'deployment-failed': userFinal({
    reason: 'A deployment that no terminal followed has failed.',
    remedy: 'Run idunn inspect SERVICE to see why. The incident closes when a deployment succeeds.',
  }),
  'deployment-rolled-back': userFinal({
    reason: 'A new version gave visitors errors or kept crashing, so Idunn rolled back.',
    remedy: 'Read the errors in idunn logs SERVICE --previous, and deploy a fix. That closes the incident.',
  }),
  'disk-low': systemRetryable({
    reason: 'A disk is nearly full.',
    remedy: 'Delete files or enlarge the disk. idunn doctor --disk shows what can be freed.',
  }),
  'errors-after-deployment': userFinal({
    reason: 'Since a deployment, visitors get clearly more errors, or a container or process keeps crashing.',
    remedy:
      'Read the errors in idunn logs SERVICE, and deploy a fix. idunn status SERVICE names the last good version. ' +
      'watch.roll_back = true in the binding turns automatic rollback on.',
  }),
  'many-errors': systemRetryable({
    reason: 'Many of the service’s requests fail.',
    remedy: 'Read the errors in idunn logs SERVICE; with --access it lists the requests.',
  }),
  'memory-low': systemRetryable({
    reason: 'The machine is running out of memory.',
    remedy: 'Run idunn status with a service’s name to see what it uses. Limit the largest, or add memory or swap.',
  }),
  unhealthy: systemRetryable({
    reason: 'The service’s health check has failed for a minute, a worker keeps dying, or a container is in trouble.',
    remedy: 'Read why in idunn logs SERVICE. If the app hangs, run idunn restart SERVICE.',
  }),
  'data-outside-volumes': userFinal({
    reason: 'A service has data outside its volumes or stores. No backup holds it, and a failover would lose it.',
    remedy: 'Add the volume or store that the incident names, and run idunn up. Or accept the loss with its flag.',
  }),
  'data-set-aside': userFinal({
    reason: 'A container was replaced without a question, as in a rollback, and its successor lacks its data.',
    remedy: 'Copy what you need from the directory, image or container that the incident names, and then delete that.',
  }),
  'edits-not-saved': systemRetryable({
    reason: 'What a container wrote to a stored file, such as .env, is in no backup, and a reboot would lose it.',
    remedy: 'Remove the cause that the incident names, such as a full disk. Idunn tries again each minute.',
  }),
  'protection-dropped': userFinal({
    reason: 'A compose file protects a website for another proxy, and Idunn’s router lets everyone in.',
    remedy: 'Run idunn password set SERVICE or idunn domain allow SERVICE, or give the grant that the incident names.',
  }),
  'old-containers-restarted': userFinal({
    reason: 'Something has started a project again that Idunn took over, so it may have written to the old data.',
    remedy: 'Turn off what starts it, and run docker compose down for it. To let both run, use --take-over none.',
  }),
  'firewall-bypassed': userFinal({
    reason: 'The firewall closes a UDP port of a project, and Docker lets everybody reach it all the same.',
    remedy: 'Publish the port on 127.0.0.1, open it in the firewall, or give the consent that the incident names.',
  }),
  'clients-hidden': userFinal({
    reason: 'A container sees its gateway for every client of a public port, so it may trust strangers as local.',
    remedy:
      'Install iproute2 and nftables, run Idunn as root, and give the container a network that is not internal. ' +
      'Then run idunn restart SERVICE.',
  }),
  'redirect-loop': userFinal({
    reason: 'A website answers each HTTPS request with a redirect to the same URL, so no visitor gets a page.',
    remedy:
      'Turn off its own HTTPS, or let it trust X-Forwarded-Proto. If it is only a proxy, use idunn up --leave-out.',
  }),
  'indexes-wrong': userRetryable({
    reason: 'PostgreSQL’s indexes were not rebuilt for its image’s sort order, so queries may miss rows.',
    remedy:
      'Remove the cause, such as duplicates in a unique index. Deploy any changed settings with idunn up. ' +
      'Then run idunn restart SERVICE, which tries again.',
  }),
  'writes-refused': systemRetryable({
    reason: 'A Redis or Valkey server refuses writes.',
    remedy: 'Run idunn status SERVICE, which names the command for a full, read-only or failing server.',
  }),
});
