# Runs each script that arrives on the guest's second console, and answers with its exit code and output. Texts are base64.
exec < /dev/tty1 > /dev/tty1
stty raw -echo
echo ready
while read -r script; do
  bash -euo pipefail -c "$(base64 --decode <<< "$script")" < /dev/null > /run/output 2>&1
  echo "$? $(base64 --wrap=0 /run/output)"
done
