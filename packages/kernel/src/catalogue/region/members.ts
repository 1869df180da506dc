import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const membersErrors = entries({
  'region-exists': userFinal({
    reason: 'The bucket holds a region already.',
    remedy:
      'Join it with idunn region join, or with idunn region replace if its machine is dead. Or name another bucket or prefix.',
  }),
  'region-absent': userFinal({
    reason: 'The bucket holds no region.',
    remedy: "Check the bucket's address. The first machine makes the region with idunn region init.",
  }),
  'region-format': userFinal({
    reason: "The region's records have a format that this version of Idunn does not read.",
    remedy: 'Install the version of Idunn that the other members run, and run idunn upgrade.',
  }),
  'member-exists': userFinal({
    reason: 'Another machine is a member under this name.',
    remedy:
      'Choose another name. If that machine is gone for good, free its name on a member: idunn region leave NAME.',
  }),
  'member-unknown': userFinal({
    reason: 'The region has no member of this name.',
    remedy: 'See idunn status for the members. A machine becomes one with idunn region join.',
  }),
  'copied-machine': userFinal({
    reason: "This machine has a member's files, but is not the machine that joined.",
    remedy:
      'Join a copy under a name of its own. If this machine replaces the old one, run idunn region ended NAME and idunn region leave NAME on another member, and join again.',
  }),
  'machine-displaced': systemFinal({
    reason:
      'This boot of the machine was declared ended, or another machine runs in its name. It has stopped its services of the region.',
    remedy: 'Make sure that only one machine has this name, then reboot this one.',
  }),
  'machine-silent': systemRetryable({
    reason: 'A machine sends no heartbeats, and is not confirmed off.',
    remedy: 'Bring the machine or its daemon back. If you know that it is off: idunn region ended MACHINE.',
  }),
  'machine-alive': userFinal({
    reason: 'The machine that was to be declared ended is running.',
    remedy:
      'Turn it off first, then give the command on another member. To move its services while it runs: idunn drain MACHINE.',
  }),
  'member-has-services': userFinal({
    reason: 'A member cannot leave while it has services of the region.',
    remedy: 'Move them with idunn drain MACHINE, or remove them. If the machine is off: idunn region ended MACHINE.',
  }),
  'service-unclaimed': userFinal({
    reason: 'The region has no service of this name.',
    remedy: 'See idunn status for its services. A service takes part once it is deployed with [region] in its binding.',
  }),
  'move-impossible': userRetryable({
    reason: 'The service cannot move now, or not to that machine.',
    remedy: 'Remove the cause that is named, or name another machine. The service stays where it is.',
  }),
  'move-open': userRetryable({
    reason: 'A service is moving to or from this machine.',
    remedy: 'Wait until idunn status shows that the move is done, and try again.',
  }),
  'rebalance-frozen': userRetryable({
    reason: 'A freeze stops a rebalance.',
    remedy: 'Lift the freeze first. A drain and a move of one service work during a freeze.',
  }),
  'identity-unreadable': userFinal({
    reason: 'Nothing identifies this machine, so it cannot be a member of a region.',
    remedy: 'Give it a machine id: systemd-machine-id-setup.',
  }),
  'member-foreign': userFinal({
    reason: "The machine is not an instance of the region's Auto Scaling group, so it gets no service.",
    remedy:
      'Attach it to the group, join with its private address, and end its drain. Or remove it: idunn region leave MACHINE.',
  }),
  'auto-scaling-failed': systemRetryable({
    reason: "The region's Auto Scaling group cannot be read or resized.",
    remedy:
      "Check the group's name and maximum size, and the instance role's permissions. If an instance does not join, read its /var/log/cloud-init-output.log.",
  }),
  'scale-failed': systemRetryable({
    reason: 'The program of [region.scale] failed.',
    remedy: 'Run it by hand with the same arguments, and correct it. It is called again after 10 minutes.',
  }),
});
