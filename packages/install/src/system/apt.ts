/**
 * One shell line that installs the packages in `$packages`, and prints only a failure. A new cloud server is often
 * still updating itself, so it waits for apt's lock. A list that cannot be renewed may still have the packages.
 * Ubuntu's needrestart would restart other services.
 */
export const APT_INSTALL = [
  'export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1',
  'apt="apt-get -q -y -o DPkg::Lock::Timeout=300"',
  'log=$({ $apt update || true; $apt install --no-install-recommends $packages; } 2>&1 < /dev/null) || ' +
    '{ printf %s "$log" | tail -n 12 >&2; exit 1; }',
].join('; ');
