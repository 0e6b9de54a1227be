"""Reads labels at 203 dpi with decoders that share no code with Lanemesh.

Usage: read-labels.py FILE [WIDTH_MM HEIGHT_MM]

FILE is a PDF with labels of that size, a ZPL file, or a PNG image. Prints a JSON list with one object for each barcode:
its `code`, its `left` and `top` in millimeters, and in a PDF the `text` of its label.
"""

import base64
import io
import json
import os
import subprocess
import sys

READERS = os.environ["LANEMESH_LABEL_READERS"]
sys.path.insert(0, READERS)

import pypdfium2
import zxingcpp
from PIL import Image

DPI = 203
RENDER_ZPL = """
const { api } = await (await import("zpl-renderer-js")).ready;
const zpl = (await import("node:fs")).readFileSync(0, "utf8");
console.log(JSON.stringify(await api.zplToBase64MultipleAsync(zpl, +process.argv[1], +process.argv[2], 8)));
process.exitCode = 0;
setTimeout(() => process.exit(), 100);
"""


def barcodes(image):
    # A thermal printer has no gray.
    dots = image.convert("L").point(lambda shade: 255 * (shade >= 128))
    for found in zxingcpp.read_barcodes(dots, try_downscale=False):
        corner = found.position.top_left
        yield {"code": found.text.zfill(13), "left": corner.x * 25.4 / DPI, "top": corner.y * 25.4 / DPI, "text": ""}


def read_pdf(path, width_mm, height_mm):
    points = 72 / 25.4
    for page in pypdfium2.PdfDocument(path):
        texts = page.get_textpage()
        for found in barcodes(page.render(scale=DPI / 72).to_pil()):
            # The bars start near the left edge, a little below the middle.
            left = (found["left"] - 2.5) * points
            top = page.get_height() - (found["top"] - 0.58 * height_mm) * points
            box = (left, top - 0.95 * height_mm * points, left + (width_mm - 3) * points, top)
            yield found | {"text": texts.get_text_bounded(*box)}


def read_zpl(path, width_mm, height_mm):
    command = ["node", "--input-type=module", "-e", RENDER_ZPL, str(width_mm), str(height_mm)]
    with open(path) as zpl:
        images = json.loads(subprocess.run(command, stdin=zpl, stdout=subprocess.PIPE, cwd=READERS, check=True).stdout)
    for image in images:
        yield from barcodes(Image.open(io.BytesIO(base64.b64decode(image))))


path, *size = sys.argv[1:]
if path.endswith(".png"):
    labels = barcodes(Image.open(path))
else:
    labels = (read_pdf if path.endswith(".pdf") else read_zpl)(path, *map(float, size))
print(json.dumps(list(labels)))
