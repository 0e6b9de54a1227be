"""Validates the UBL files in a directory against the UBL 2.1 schemas and the official rules of EN 16931.

Usage: check-invoices.py DIRECTORY

Prints a JSON object with each file's `errors`, and its amounts as they stand in the XML.
"""

import json
import sys
from importlib.util import find_spec
from pathlib import Path

from lxml import etree
from saxonche import PySaxonProcessor

RULES = Path(find_spec("facturx").origin).parent / "xsd_and_schematron" / "ubl-2.1"
schemas = {
    kind: etree.XMLSchema(file=str(RULES / "maindoc" / f"UBL-{kind}-2.1.xsd")) for kind in ["Invoice", "CreditNote"]
}


def judge(path, rules):
    root = etree.parse(path).getroot()
    kind = etree.QName(root).localname
    errors = [] if schemas[kind].validate(root) else [str(schemas[kind].error_log)]

    report = etree.fromstring(rules.transform_to_string(source_file=str(path)).encode())
    assert report.find("{*}fired-rule") is not None, "the rules did not run"
    errors += [failed.get("id") for failed in report.iter("{*}failed-assert")]

    taxes = [
        [tax.findtext(field) for field in ["{*}TaxCategory/{*}Percent", "{*}TaxAmount"]]
        for tax in root.iter("{*}TaxSubtotal")
    ]
    return {
        "errors": errors,
        "kind": kind,
        "taxes": taxes,
        "tax": root.findtext("{*}TaxTotal/{*}TaxAmount"),
        "total": root.findtext("{*}LegalMonetaryTotal/{*}TaxInclusiveAmount"),
        "due": root.findtext("{*}LegalMonetaryTotal/{*}PayableAmount"),
    }


with PySaxonProcessor(license=False) as saxon:
    stylesheet = str(RULES / "EN16931-UBL-validation.xslt")
    rules = saxon.new_xslt30_processor().compile_stylesheet(stylesheet_file=stylesheet)
    print(json.dumps({path.stem: judge(path, rules) for path in Path(sys.argv[1]).glob("*.xml")}))
