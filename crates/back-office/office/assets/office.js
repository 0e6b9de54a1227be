// The behavior that HTML and htmx do not provide. Elements opt in with data attributes.
"use strict";

// Failover. If the serving register stops, a click or a form waits until another register answers to the
// store's name, instead of ending on the browser's error page.
{
  const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  const ping = () => fetch("/ping", { signal: AbortSignal.timeout?.(2000) }).then((reply) => reply.ok, () => false);
  let waiting = null;
  let isReplaying = false;

  const whenReachable = async (action) => {
    const isPolling = waiting !== null;
    waiting = action;
    if (isPolling) return;
    document.body.dataset.waiting = "";
    const banner = document.getElementById("offline");
    while (!(banner.hidden = await ping())) await pause(500);
    [action, waiting, isReplaying] = [waiting, null, true];
    try {
      action();
    } finally {
      isReplaying = false;
      delete document.body.dataset.waiting;
    }
  };
  // Only the store's name can move to another register.
  const mustWait = (event) => location.hostname.endsWith(".local") && !isReplaying && !event.defaultPrevented;

  addEventListener("click", (event) => {
    const link = event.target.closest("a[href^='/']:not([target])");
    if (!link || !mustWait(event) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    whenReachable(() => link.click());
  });
  addEventListener("submit", (event) => {
    const form = event.target;
    if (event.defaultPrevented) return;
    form.setAttribute("aria-busy", "true");
    // A download leaves the page in place, and nothing reports that it has started.
    setTimeout(() => form.removeAttribute("aria-busy"), 10000);
    if (!mustWait(event)) return;
    event.preventDefault();
    whenReachable(() => form.requestSubmit(event.submitter));
  });
  addEventListener("htmx:sendError", async ({ detail: { elt, requestConfig } }) => {
    await pause(500);
    whenReachable(() => htmx.ajax(requestConfig.verb, requestConfig.path, { source: elt, values: requestConfig.formData }));
  });

  // A form that waits for approval is repeated in the background. Once the answer changes, it is submitted
  // one last time to show the result. That is safe, because a form counts once.
  const repeat = async (form) => {
    const body = new URLSearchParams(new FormData(form));
    const code = document.getElementById("approval-code").textContent;
    for (;;) {
      await pause(1500);
      const reply = await fetch(location.href, { method: "POST", body, redirect: "manual" }).catch(() => null);
      if (reply && (reply.status !== 202 || !(await reply.text()).includes(code))) return form.requestSubmit();
    }
  };
  document.querySelectorAll("form[data-repeat]").forEach(repeat);
}

document.addEventListener("click", (event) => {
  event.target.closest("[data-dismiss]")?.closest(".toast").remove();
  if (event.target.closest("[data-print]")) print();
  if (event.target.closest("[data-back]") && history.length > 1) {
    event.preventDefault();
    history.back();
  }
});

document.addEventListener("keydown", (event) => {
  if (event.key === "Escape") document.querySelector("[data-escape]")?.click();
});

// Typing replaces a number instead of adding digits to it.
document.addEventListener("focusin", ({ target }) => {
  if (target.matches("input[inputmode]")) target.select();
});
if (document.activeElement?.matches("input[inputmode]")) document.activeElement.select();

// On a phone, a row of tabs scrolls sideways.
for (const tab of document.querySelectorAll(".tabs > [aria-current]")) {
  tab.parentElement.scrollLeft = tab.getBoundingClientRect().right - innerWidth * 0.75;
}

// The landing page continues to the store's name, which survives the loss of a register. Where multicast DNS is
// blocked, it keeps this register's address.
for (const link of document.querySelectorAll("a[data-store-name]")) {
  const name = link.dataset.storeName;
  const tested = fetch(`http://${name}/connect/test`, { signal: AbortSignal.timeout?.(3000) })
    .then((reply) => reply.ok && (link.href = `https://${name}/`), () => {});
  link.addEventListener("click", (event) => {
    event.preventDefault();
    tested.then(() => location.assign(link.href));
  });
}

// The browser on a register's own screen closes unless the lane hears that someone is using it.
if (document.querySelector(".kiosk")) {
  let reportedAt = 0;
  const report = () => {
    if (Date.now() - reportedAt < 10000) return;
    reportedAt = Date.now();
    fetch("/kiosk/activity", { method: "POST", keepalive: true }).catch(() => {});
  };
  for (const type of ["pointerdown", "keydown", "wheel"]) addEventListener(type, report, { passive: true });
}

// A date menu closes when the user leaves it, and the current report's tab scrolls into view.
for (const type of ["click", "focusin", "keydown"]) {
  document.addEventListener(type, (event) => {
    const menu = document.querySelector(".date-menu[open]");
    if (!menu || (type === "focusin" && event.target.contains(menu))) return;
    if (event.key === "Escape") menu.querySelector("summary").focus();
    if (event.key === "Escape" || !menu.contains(event.target)) menu.open = false;
  });
}
for (const tab of document.querySelectorAll(".report-tabs [aria-current]")) {
  tab.parentNode.scrollLeft = tab.offsetLeft - (tab.parentNode.clientWidth - tab.clientWidth) / 2;
}

// Items: selection, suggestions and photos.
{
  // Redrawing a photo also removes its metadata, such as the place where it was taken.
  const shrink = async (file, side, bytesMax) => {
    const image = await createImageBitmap(file);
    const crop = Math.min(image.width, image.height);
    const canvas = Object.assign(document.createElement("canvas"), { width: side, height: side });
    const context = Object.assign(canvas.getContext("2d"), { fillStyle: "#fff", imageSmoothingQuality: "high" });
    context.fillRect(0, 0, side, side);
    context.drawImage(image, (image.width - crop) / 2, (image.height - crop) / 2, crop, crop, 0, 0, side, side);
    for (const quality of [0.8, 0.6, 0.4, 0.2, 0.05]) {
      const jpeg = await new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", quality));
      if (jpeg.size <= bytesMax) return jpeg;
    }
    return "";
  };

  document.addEventListener("change", async ({ target }) => {
    if (target.matches("[data-select-all]")) {
      for (const box of target.closest("table").querySelectorAll("[name=id]")) box.checked = target.checked;
    }
    if (!target.dataset.photoSide || !target.files.length) return;
    // A file that is not an image is sent empty, and the server explains the problem.
    const jpeg = await shrink(target.files[0], +target.dataset.photoSide, +target.dataset.photoBytes).catch(() => "");
    const transfer = new DataTransfer();
    transfer.items.add(new File([jpeg], "photo.jpg"));
    target.files = transfer.files;
    target.form.requestSubmit();
  });

  let timer;
  document.addEventListener("input", ({ target }) => {
    // A preview that no longer matches its form must not be applied.
    if (target.closest("[data-previewed]")) document.getElementById("preview").replaceChildren();
    const source = target.closest(".picker[data-suggest]");
    if (!source) return;
    const request = { source, target: source.querySelector(".suggestions"), values: { q: target.value } };
    clearTimeout(timer);
    timer = setTimeout(() => htmx.ajax("GET", source.dataset.suggest, request), 150);
  });

  document.addEventListener("click", ({ target }) => {
    for (const menu of document.querySelectorAll(".more-menu[open]")) menu.open = menu.contains(target);
    const choice = target.closest(".picker [data-pick]");
    if (!choice) return;
    const input = choice.closest(".picker").querySelector("input");
    input.value = choice.dataset.pick;
    input.focus();
    choice.parentElement.replaceChildren();
    input.dispatchEvent(new Event("change", { bubbles: true }));
  });

  document.addEventListener("keydown", (event) => {
    // A scanner ends with Enter, and its next scan must replace this one.
    if (event.key === "Enter" && event.target.matches(".item-filters [name=q]")) event.target.select();
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const stops = [...(event.target.closest(".picker")?.querySelectorAll("input, [data-pick]") ?? [])];
    if (!step || !stops.length) return;
    event.preventDefault();
    stops[stops.indexOf(event.target) + step]?.focus();
  });
}

// A scanner ends each code with Enter, which must not submit the form around a search field.
document.addEventListener("keydown", (event) => {
  if (event.key === "Enter" && event.target.closest("[data-no-submit]")) {
    event.preventDefault();
    event.target.select();
  }
});
