// config.json is in no commit: the binding of each machine carries its own.
const answer = await fetch('/config.json');
if (answer.ok) document.getElementById('edition').textContent = `${(await answer.json()).town} edition`;
