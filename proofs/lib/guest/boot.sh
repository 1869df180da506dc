#!/bin/sh -e
# The guest's first process. It starts in a read-only view of the machine, fills the guest's disk, and starts systemd there.
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount /dev/ubda /disk
cd /disk
mkdir -p dev proc sys run tmp var root home machine work etc/systemd/system usr/lib usr/sbin
cp -P /bin /sbin /lib /lib64 .
cp -r /etc/* etc
cp /tools/sbin/apparmor_parser usr/sbin
ln -s /machine/tools/usr/lib/uml/modules usr/lib/modules
insmod /tools/usr/lib/uml/modules/*/kernel/fs/overlayfs/overlay.ko
mount -t overlay -o lowerdir=/usr,upperdir=usr,workdir=work overlay usr
umount /proc
pivot_root . machine

SYSTEMD_LOG_LEVEL=warning systemd-sysusers
echo '127.0.0.1 localhost guest' > /etc/hosts
# Without an id, systemd would take this for a first boot, and enable every installed service.
systemd-id128 new > /etc/machine-id
cat > /etc/systemd/system/commands.service <<END
[Service]
User=root
ExecStart=/bin/bash /machine/guest/commands.sh
END
systemctl --quiet --root=/ add-wants multi-user.target commands.service
systemctl --quiet --root=/ mask getty.target
exec /lib/systemd/systemd --unit=multi-user.target
