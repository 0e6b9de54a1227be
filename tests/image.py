#!/usr/bin/python3
"""Installs the image in QEMU, sets up a store, sells, updates from a USB drive, sells again and powers off.

It operates the register by touch and keyboard, and checks the results through a serial console.
Requires Debian's qemu-system-x86, qemu-utils, ovmf, dosfstools, mtools, tesseract-ocr and python3-pexpect.
"""

import argparse
import atexit
import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import time
from pathlib import Path

from pexpect.fdpexpect import fdspawn

LANE = "/var/lib/lanemesh/lane"
SCREEN_FILE = "/dev/shm/screen.json"
WIDTH, HEIGHT = 1280, 800
PASSWORD = secrets.token_hex(6)
PIN = "482913"


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def wait(what, find, seconds=300):
    deadline = time.monotonic() + seconds
    while not (found := find()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(1 + seconds / 300)
    return found


def connect(path):
    connection = socket.socket(socket.AF_UNIX)
    wait(path, lambda: connection.connect_ex(path) == 0, 30)
    return connection


def start_qemu(bios, accelerator):
    """Starts a paused PC with a tablet and no internet. Its UEFI enforces Secure Boot."""
    command = f"""qemu-system-x86_64 -S -no-shutdown -machine q35 -accel {accelerator} -m 2G -display none -nic user,restrict=on
        -device VGA,xres={WIDTH},yres={HEIGHT} -device qemu-xhci -device usb-tablet
        -drive if=none,id=disk,file=disk.qcow2,discard=unmap -device nvme,drive=disk,serial=1,bootindex=1
        -qmp unix:qmp,server,wait=off -serial unix:serial,server,wait=off
        -smbios type=11,value=io.systemd.credential:getty.ttys.serial=ttyS0"""
    if not bios:
        shutil.copy("/usr/share/OVMF/OVMF_VARS_4M.ms.fd", "uefi.fd")
        command += " -drive if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.ms.fd"
        command += " -drive if=pflash,format=raw,file=uefi.fd"
    return subprocess.Popen(command.split())


class Register:
    def __init__(self):
        self.console = fdspawn(connect("serial").detach(), encoding="utf-8", codec_errors="replace", timeout=300)
        self.monitor = connect("qmp").makefile("rw")
        self.qmp("qmp_capabilities")

    def qmp(self, command, **arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=self.monitor, flush=True)
        for reply in map(json.loads, self.monitor):
            assert "error" not in reply, reply
            if "return" in reply:
                return reply["return"]

    def power_on(self):
        self.qmp("system_reset")
        self.qmp("cont")

    def plug_in(self, name, path):
        self.qmp("blockdev-add", driver="file", filename=str(path), **{"node-name": name, "read-only": True})
        self.qmp("device_add", driver="usb-storage", id=name, drive=name, bootindex=0)

    def press(self, *keys):
        for key in keys:
            self.qmp("send-key", keys=[{"type": "qcode", "data": key}], **{"hold-time": 10})
            time.sleep(0.4)

    def screenshot(self, name):
        path = f"{len(list(Path().glob('*.png'))):02}-{re.sub('[^a-z]+', '-', name.lower())}.png"
        self.qmp("screendump", filename=path, format="png")
        print(time.strftime("%X"), path, flush=True)

    def see(self, text, seconds=600):
        """Waits until the screen's pixels show a text, and saves a screenshot."""

        def read():
            self.qmp("screendump", filename="screen.ppm")
            return run("env", "OMP_THREAD_LIMIT=1", "tesseract", "screen.ppm", "-", "--psm", "11")

        wait(text, lambda: text in read(), seconds)
        self.screenshot(text)

    def log_in(self):
        dialog = {"login: ": "admin", "Password: ": PASSWORD, "~$ ": "sudo TERM=dumb sh", "admin: ": PASSWORD, "# ": ""}
        for prompt, answer in dialog.items():
            self.console.expect_exact(prompt)
            self.console.sendline(answer)

    def shell(self, command):
        self.console.sendline(f'out=$({command}); echo "<$?>"; printf %s "$out"; echo "</$?>"')
        self.console.expect(r"<(\d+)>(.*)</0>")
        status, output = self.console.match.groups()
        assert status == "0", f"{command}: {self.console.before}{output}"
        return output.strip()

    def click(self, target):
        for axis, share in ("x", target["x"] / WIDTH), ("y", target["y"] / HEIGHT):
            self.qmp("input-send-event", events=[{"type": "abs", "data": {"axis": axis, "value": int(share * 32767)}}])
        for down in True, False:
            self.qmp("input-send-event", events=[{"type": "btn", "data": {"button": "left", "down": down}}])

    def settle(self):
        """Waits until the register has handled its input, which is when only this shell is running."""
        self.shell("for _ in 1 2 3; do until sleep 0.3 && grep -q ' 1/' /proc/loadavg; do :; done; done")

    def find(self, label):
        """Returns the touch target with the shortest label that starts with `label`."""
        elements = json.loads(self.shell(f"cat {SCREEN_FILE} || echo []"))
        targets = [element for element in elements if element["touchable"] and element["label"].startswith(label)]
        return min(reversed(targets), key=lambda target: len(target["label"]), default=None)

    def tap(self, *labels):
        for label in labels:
            self.click(wait(label, lambda: self.find(label), 120))
            self.settle()

    def fill(self, label, text):
        self.tap(label)
        self.press(*text)
        self.settle()


def install(register, image):
    register.plug_in("installer", image)
    register.power_on()
    for question, answer in {
        "Choose the language": "",
        "Keymap to use": "",
        "password (optional)": PASSWORD,
        "Repeat the password": PASSWORD,
        "Choose the disk": "",
        "Erase this disk": "",
    }.items():
        register.see(question)
        register.press(*answer, "ret")

    register.see("Choose the disk")
    disk = next(drive for drive in register.qmp("query-blockstats") if drive["device"] == "disk")
    assert disk["stats"]["wr_bytes"] == 0, "the default answer must leave the disk alone"

    register.press("ret")
    register.see("Erase this disk")
    register.press("down", "ret")
    register.see("Remove the USB drive", 3600)
    register.qmp("device_del", id="installer")
    register.press("ret")
    register.see("Create a new store")


def set_up_store(register):
    # Make the window list its touch targets.
    register.log_in()
    register.shell(f"echo LANEMESH_SCREEN_FILE={SCREEN_FILE} >>/etc/default/lanemesh")
    register.shell("systemctl restart lanemesh-window")

    register.tap("Create a new store")
    register.fill("Country", "united")
    register.tap("United States")
    register.fill("Standard tax", "8")
    register.tap("Next")
    register.fill("Store name", "deli")
    register.tap("Next")
    register.fill("Your name", "ada")
    register.fill("New PIN", PIN)
    register.fill("Repeat PIN", PIN)
    register.tap("Next", "Start empty", "Create store")
    register.see("Connect your devices")

    register.tap("Next", "Start selling", "More", "Manager", "Add item")
    register.fill("Item name", "bagel")
    register.fill("Price", ["2", "dot", "5", "0"])
    register.tap("Save")


def sell(register):
    register.tap("bagel", "Exact cash")
    register.see("Paid $2.70")
    register.tap("Scan the next", "More", "Sign out")


def runs(register, version):
    """Returns whether one lane and one window are running, both of this version."""
    processes = "$(pgrep -u lanemesh -f 'lane --supervised|window --until-stdin-closes')"
    versions = register.shell(f"for pid in {processes}; do /proc/$pid/exe --version; done | cut -d' ' -f2")
    return versions.split() == [version, version]


def update(register, release, version):
    assert not runs(register, version), "the release must be newer than the image"
    run("/sbin/mkfs.vfat", "-C", "usb.img", "300000")
    run("mcopy", "-i", "usb.img", release, f"{release}.minisig", "::")
    register.plug_in("update", "usb.img")
    wait("the update", lambda: runs(register, version), 900)
    register.qmp("device_del", id="update")

    register.fill("ada", [*PIN, "ret"])
    register.screenshot("updated")


def power_off(register):
    register.tap("Shut down")
    register.see("Shut down this register")
    register.click(register.find("Yes"))
    wait("the power to go off", lambda: register.qmp("query-status")["status"] == "shutdown")


def check_next_morning(register, version):
    register.power_on()
    register.log_in()
    wait("the sign-in screen", lambda: register.find("ada"))
    register.screenshot("next morning")
    assert runs(register, version)

    log = register.shell("journalctl -b -1 -o cat -u 'lanemesh*' -u NetworkManager")
    assert not re.search("Failed with result|Killing process|is being restarted", log), log
    assert log.index("Stopped lanemesh.service") < log.index("Stopping NetworkManager.service"), log

    register.shell(f"lanemesh verify {LANE}")
    sales = register.shell(f"lanemesh export {LANE} --format csv")
    assert sales.count("bagel") == 2, sales


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("image", type=os.path.abspath, help="the output of node/debian/image")
    parser.add_argument("release", type=os.path.abspath, help="a newer lanemesh-VERSION-x86_64.gz that it trusts")
    parser.add_argument("folder", help="a new folder for the disk and the screenshots")
    parser.add_argument("--bios", action="store_true", help="start with BIOS instead of UEFI")
    parser.add_argument("--accel", default="tcg", help="QEMU's accelerator, such as kvm")
    args = parser.parse_args()
    version = re.fullmatch(r"lanemesh-(.+)-x86_64\.gz", Path(args.release).name)[1]

    os.makedirs(args.folder)
    os.chdir(args.folder)
    print(f"The password of admin is {PASSWORD}.")
    run("qemu-img", "create", "-f", "qcow2", "disk.qcow2", "16G")

    atexit.register(start_qemu(args.bios, args.accel).terminate)
    register = Register()
    atexit.register(register.screenshot, "last")

    install(register, args.image)
    set_up_store(register)
    sell(register)
    update(register, args.release, version)
    sell(register)
    power_off(register)
    check_next_morning(register, version)
    print("Passed.")


if __name__ == "__main__":
    main()
