accounting-account = Konto
accounting-account-hint = Verwendet für „{ $key }“. Ein leeres Feld stellt den Standard wieder her.
accounting-accounts = Konten
accounting-accounts-hint = Gleichen Sie diese Konten einmal mit Ihrem Kontenplan ab. Für eine einzelne Warengruppe oder Steuer wählen Sie deren Zeile in einer Tagesbuchung.
accounting-as-of = Stichtag
accounting-balanced = Soll = Haben
accounting-bottle-deposits = Pfand
accounting-cards = Offline-Kartenzahlungen
accounting-closed = Abgeschlossen
accounting-credit = Haben
accounting-currencies = Diese Filialen nutzen verschiedene Währungen. Wählen Sie eine Filiale oder Region, oder exportieren Sie als CSV.
accounting-dates = Datum für QuickBooks Online und Xero
accounting-debit = Soll
accounting-deposits = Anzahlungen
accounting-empty = In diesem Monat gibt es keine Buchungen.
accounting-entries = Buchungen
accounting-export = { $month } exportieren
accounting-gift-cards = Geschenkkarten
accounting-hint = Die Datei enthält eine ausgeglichene Buchung je abgeschlossenem Tag. Diese ändert sich nie: Verspätete Bons werden gesondert gebucht.
accounting-include-open = Offene Tage einschließen
accounting-key = Verwendet für
accounting-liabilities = Verbindlichkeiten
accounting-name-hint = QuickBooks Online erkennt das Konto am Namen.
accounting-next-close = Eine Änderung gilt im Export der Zentrale nach dem nächsten Tagesabschluss der Filiale.
accounting-number = Nummer
accounting-number-hint = Xero erkennt das Konto an der Nummer.
accounting-open = Offen
accounting-open-hint = Deren Buchungen können sich noch ändern.
accounting-owed = Gegenüber Kunden
accounting-points = Treuepunkte
accounting-saved = Die Konten wurden gespeichert.
accounting-store-credit = Guthaben
accounting-supplement = Nachtrag
accounting-total = Summe
accounting-xero-hint = Der Name eines Satzes von 0 %. Standard ist „Tax Exempt“.
accounting-xero-rate = Steuersatz in Xero

attention-all = Alle anzeigen
attention-at-stake = Betrag
attention-corrected = Korrigiert
attention-costs =
    { $count ->
        [one] { $count } Artikel ist im Einkauf teurer
       *[other] { $count } Artikel sind im Einkauf teurer
    }
attention-costs-detail = Etwa { $loss } weniger Gewinn pro Monat
attention-decided = Ihre Entscheidung wurde gespeichert.
attention-details = Details
attention-low =
    { $count ->
        [one] { $count } Artikel wird knapp
       *[other] { $count } Artikel werden knapp
    }
attention-low-detail = Etwa { $sales } Umsatz pro Woche
attention-no-issue = In Ordnung
attention-none = Es gibt nichts zu klären
attention-over = In Kasse { $lane } sind { $difference } zu viel
attention-reviewed = Als geprüft markieren
attention-short = In Kasse { $lane } fehlen { $difference }
attention-written-off = Abgeschrieben

backup-head-office = Zentrale
backup-help = Sicherungsziele und den Wiederherstellungsschlüssel finden Sie an einer Kasse unter Mehr › Filialleitung › Sicherung.
backup-last = Letzte Sicherung: { $when }
backup-none = Noch keine Sicherung
backup-overdue = Die Filiale wurde seit über drei Tagen nicht gesichert. Öffnen Sie an einer Kasse Mehr › Filialleitung › Sicherung.
backup-title = Sicherung

calendar-day = { $day }. { $month }
calendar-months = Januar Februar März April Mai Juni Juli August September Oktober November Dezember
calendar-short-months = Jan. Feb. März Apr. Mai Juni Juli Aug. Sept. Okt. Nov. Dez.
calendar-weekdays = Montag Dienstag Mittwoch Donnerstag Freitag Samstag Sonntag

customers-amount = Betrag
customers-bad-number = Nur Buchstaben, Ziffern und Bindestriche, keine Zahlungskartennummer.
customers-balance = Saldo
customers-basic = Basis
customers-birthday = Geburtstag
customers-birthday-hint = Monat und Tag, etwa 04-27.
customers-closing = Offener Betrag
customers-not-listed = Einige Käufe oder Zahlungen, etwa aus anderen Filialen, sind hier nicht aufgeführt. Heute sind { $owed } offen.
customers-consent = Werbeeinwilligung
customers-consent-hint = Zum Beispiel: email sms
customers-contracts = Verträge
customers-date = Datum
customers-details = Angaben
customers-edit = Bearbeiten
customers-email = E-Mail
customers-employee = Gehört zum Personal
customers-erase = Kunden löschen
customers-erase-one = Kunden { $number } löschen
customers-erase-warning = Daten, Punkte und Guthaben von { $name } werden in allen Filialen gelöscht. Auf Bons bleibt nur die Nummer. Das ist endgültig.
customers-erased = Kunde gelöscht.
customers-exempt-until = Befreit bis
customers-exemption = Steuerbefreiungsnummer
customers-export = Daten exportieren
customers-export-list = Kundenliste exportieren
customers-export-one = Daten des Kunden { $number } exportieren
customers-export-warning = Die Datei enthält personenbezogene Daten. Bewahren Sie sie sicher auf und löschen Sie sie danach.
customers-gift-balance = Die Karte mit der Endung { $digits } hat { $amount } Guthaben.
customers-gift-card = Geschenkkarte prüfen
customers-gift-check = Guthaben abfragen
customers-gift-number = Kartennummer
customers-gift-unknown = Keine Geschenkkarte hat diese Nummer.
customers-gold = Gold
customers-groups = Gruppen
customers-merge = Dublette zusammenführen
customers-merge-hint = Suchen Sie die Dublette von { $name }.
customers-merge-warning = Einkäufe, Punkte und Saldo von { $from } gehen auf { $into } über. Beide Karten bleiben gültig. Das ist endgültig.
customers-merged = Kunden zusammengeführt.
customers-name = Name
customers-new = Neuer Kunde
customers-no-charges = Keine Buchungen in diesem Zeitraum.
customers-none = Keine Kunden gefunden.
customers-note = Notiz
customers-number = Kundennummer
customers-number-hint = Kundenkarte scannen oder leer lassen.
customers-on-account = Darf auf Rechnung kaufen
customers-opening = Anfangssaldo
customers-owed = Offen auf Rechnung
customers-phone = Telefon
customers-print = Drucken
customers-purchases = Einkäufe
customers-receipt = Bon
customers-saved = Kunde gespeichert.
customers-search = Name, Telefon, E-Mail oder Nummer
customers-silver = Silber
customers-spent = Gesamtumsatz
customers-statement = Kontoauszug
customers-terms = Preise und Zahlung
customers-tier = Stufe
customers-undo-expired = Die alten Angaben sind nicht mehr verfügbar. Bearbeiten Sie den Kunden.
customers-words-hint = Namen mit Leerzeichen trennen.
customers-yes = Ja

error-approval = An einer Kasse freigeben
error-approval-hint = Ein Manager öffnet an einer Kasse „Backoffice“ und gibt diesen Code ein. Danach geht es hier automatisch weiter.
error-forbidden = Kein Zugriff
error-forbidden-hint = Ihre Rolle erlaubt das nicht. Wenden Sie sich an einen Manager.
error-invalid = Das hat nicht geklappt
error-invalid-hint = Es wurde nichts geändert.
error-question = Stimmt das?
error-question-hint = Es wurde noch nichts gespeichert.
form-save-anyway = Trotzdem speichern
error-not-found = Nicht gefunden
error-not-found-hint = Diese Seite oder dieser Eintrag existiert nicht. Prüfen Sie die Adresse oder suchen Sie erneut.
error-reconnecting = Verbindung wird wiederhergestellt … Ihre Eingaben bleiben erhalten.
error-retry = Erneut versuchen
error-too-large = Das Formular oder die Datei ist zu groß. Es wurde nichts geändert. Senden Sie Teile unter { $count } kB.
error-unavailable = Zurzeit nicht verfügbar
error-unavailable-hint = Die Anfrage konnte nicht abgeschlossen werden. Versuchen Sie es gleich noch einmal. Eine doppelt gesendete Änderung zählt nur einmal.

form-apply = Anwenden
form-back = Zurück
form-bad-amount = Geben Sie einen Betrag ein, z. B. { $example }.
form-bad-date = Geben Sie ein Datum ein, z. B. { $example }.
form-bad-integer = Geben Sie eine ganze Zahl von { $min } bis { $max } ein.
form-bad-quantity = Geben Sie eine Menge ein, z. B. { $example }.
form-bad-text = Geben Sie eine Zeile mit höchstens { $max } Zeichen ein.
form-cancel = Abbrechen
form-close = Schließen
form-continue = Weiter
form-required = Füllen Sie dieses Feld aus.
form-save = Speichern

items-active = Aktiv
items-add-variant = Variante anlegen
items-after = Nachher
items-age = Mindestalter
items-all-departments = Alle Warengruppen
items-archive = Archivieren
items-archived = Archiviert
items-archived-note = { $name } ist archiviert. Rückgaben sind möglich, Verkäufe nicht.
items-ask-serial = Seriennummer abfragen
items-attributes = Merkmale für Aktionen
items-bad-choice = Wählen Sie eine der Optionen.
items-bad-percent = Geben Sie einen Prozentsatz von 0 bis 100 ein.
items-bad-pick = Scannen Sie einen Artikel oder wählen Sie einen Vorschlag.
items-bad-start = Wählen Sie ein Datum in den nächsten zwei Jahren.
items-before = Vorher
items-brand = Marke
items-bulk = Sammeländerung
items-bulk-apply =
    { $count ->
        [one] { $count } Artikel ändern
       *[other] { $count } Artikel ändern
    }
items-bulk-department = Warengruppe ändern
items-bulk-minimum = Mindestbestand festlegen
items-bulk-percent-down = Preise prozentual senken
items-bulk-percent-up = Preise prozentual erhöhen
items-bulk-price-down = Preise um einen Betrag senken
items-bulk-price-up = Preise um einen Betrag erhöhen
items-bulk-saved =
    { $count ->
        [one] { $count } Artikel wurde geändert.
       *[other] { $count } Artikel wurden geändert.
    }
items-bulk-scheduled =
    { $count ->
        [one] { $count } Artikel ändert sich { $from }.
       *[other] { $count } Artikel ändern sich { $from }.
    }
items-bulk-set-price = Einheitspreis festlegen
items-bulk-skipped = Ausgelassene Artikel: { $count }. Geschenkkarten, Pfand, freie Preise, Cent-Bruchteile und zu niedrige Preise bleiben unverändert.
items-bulk-tax = Steuer ändern
items-by-lot = Bestand nach Charge führen
items-cancel-change =
    { $count ->
        [one] Für { $count } Artikel verwerfen
       *[other] Für { $count } Artikel verwerfen
    }
items-change = Änderung
items-change-price = Preis ändern
items-change-selected = Ausgewählte Artikel ändern
items-changes-from = Ändert sich { $from }
items-codes = Barcodes
items-codes-hint = Ein Barcode oder PLU-Code pro Zeile. Optional.
items-cost = EK
items-cost-hint = Wird durch Lieferungen aktualisiert.
items-cost-rose = Der EK stieg kürzlich durch eine Lieferung von { $old } auf { $new }.
items-date = Startdatum
items-days =
    { $count ->
        [one] { $count } Tag
       *[other] { $count } Tage
    }
items-department = Warengruppe
items-department-new = Neue Warengruppe
items-department-rename = Warengruppe umbenennen
items-departments = Warengruppen
items-deposit = Pfand
items-details = Details
items-earns-less = Bei gleichem Absatz bringt das in vier Wochen { $amount } weniger.
items-earns-more = Bei gleichem Absatz bringt das in vier Wochen { $amount } mehr.
items-edit = Artikel bearbeiten
items-ending = Preisendung
items-ending-option = Endet auf { $digits }, wie { $example }
items-export = Exportieren
items-favorites = Favoriten
items-fee = Gebühr oder Dienstleistung ohne Bestand
items-floor = Mindestpreis
items-from-day = ab { $day }
items-from-tomorrow = ab morgen
items-gift-card = Geschenkkarte
items-history = Verlauf
items-import = Importieren
items-import-changed = Geändert
items-import-changes = Änderungen
items-import-clears =
    { $count ->
        [one] „{ $field }“ wird bei { $count } Artikel geleert.
       *[other] „{ $field }“ wird bei { $count } Artikeln geleert.
    }
items-import-columns = Spalten der Datei
items-import-confirm = Diese Änderungen importieren
items-import-counts = Der Bestand aus der Datei wird als Zählung gebucht und lässt sich nicht rückgängig machen.
items-import-dated = Die Datei enthält Startdaten. Ignorieren Sie diese Spalte unten und wählen Sie oben ein Startdatum.
items-import-file = CSV- oder Excel-Datei
items-import-first = Die ersten { $max }
items-import-hint = Nutzen Sie einen Export aus Lanemesh, Square, Shopify oder Lightspeed oder eine Tabelle mit den Spalten name, price und barcode. Erst Ihre Bestätigung der Vorschau ändert etwas.
items-import-ignore = Ignorieren
items-import-new = Neu
items-import-no-counts = Bestand lässt sich nur sofort und in eine Filiale importieren. Ignorieren Sie unten die Bestandsspalte.
items-import-skipped = Fehlerhafte Zeilen
items-import-stock = Bestand oder EK
items-import-title = Artikel importieren
items-import-too-large = Die Datei hat zu viele Zeilen. Teilen Sie sie auf.
items-import-unchanged = Unverändert
items-import-unknown = Nicht erkannt
items-import-working = Datei wird gelesen …
items-imported = Importiert: { $new } neu, { $changed } geändert.
items-item = Artikel
items-label-code = Barcode auf dem Etikett
items-label-learned = Gespeichert. Dieses Etikett gehört zum Artikel mit dem Code { $code }.
items-label-price = Gesamtpreis auf dem Etikett
items-label-unclear = Dieser Barcode enthält Preis oder Gewicht nicht eindeutig. Prüfen Sie die Angaben oder nehmen Sie ein Etikett mit anderem Betrag.
items-label-weight = Gewicht in kg (optional)
items-label-pounds = Gewicht in lb (optional)
items-labels = Waagenetiketten
items-labels-hint = Drucken Sie ein Etikett an der Waage, geben Sie seine Angaben ein und scannen Sie es. Tun Sie das für jede Etikettenart: Die Kassen lesen danach nur diese Arten.
items-lasts = Reichweite
items-margin = Marge
items-min-stock = Mindestbestand
items-min-stock-hint = Ab diesem Bestand gilt der Artikel als knapp. Optional.
items-more-options = Weitere Optionen
items-name = Name
items-new = Neuer Artikel
items-new-price = Neuer Preis
items-no-changes = Es würde sich nichts ändern.
items-no-match = Keine passenden Artikel.
items-no-rounding = Beliebig
items-none = Hier gibt es noch keine Artikel. Legen Sie einen an oder importieren Sie eine Datei.
items-not-returnable = Keine Rückgabe
items-now = Sofort
items-number = Artikelnummer
items-on-hand = Bestand
items-open-price = Preis wird an der Kasse eingegeben
items-option = Merkmal { $number }
items-option-values = Werte für Merkmal { $number }
items-options-hint = Benennen Sie jedes Merkmal, etwa Größe, und zählen Sie seine Werte auf, etwa S, M, L. Jede Kombination hat ihren eigenen Preis, Barcode und Bestand.
items-over-a-year = Über ein Jahr
items-pending-price = Für { $name } ist ein Preis geplant, den diese Änderung nicht ersetzen würde. Stornieren Sie ihn oder warten Sie, bis er gilt. Nutzen Sie für befristete Preise eine Aktion.
items-photo = Foto
items-photo-add = Foto hinzufügen
items-photo-bad = Diese Datei ist nicht verwendbar. Wählen Sie ein JPEG- oder PNG-Foto.
items-photo-change = Foto ändern
items-photo-remove = Foto entfernen
items-pick-date = Datum
items-piece = Stück
items-preview = Vorschau
items-price = Preis
items-price-link = { $price }, Preis von { $name } ändern
items-price-saved = Der Preis für { $name } ist jetzt { $price }.
items-price-scheduled = Der Preis für { $name } ist { $from } { $price }.
items-product = Artikel mit Varianten
items-range = { $first }–{ $last } von { $total }
items-remove = Entfernen
items-removed = { $name } wurde entfernt.
items-restore = Wiederherstellen
items-restored = { $name } kann wieder verkauft werden.
items-same-price = Das ist bereits der Preis. Legen Sie für einen befristeten Preis eine Aktion an.
items-save-price = Preis speichern
items-saved = { $name } wurde gespeichert.
items-search = Scannen oder Name oder Code eingeben
items-select-all = Alle Artikel dieser Seite auswählen
items-selected =
    { $count ->
        [one] { $count } Artikel ausgewählt
       *[other] { $count } Artikel ausgewählt
    }
items-selected-hint = Um weniger Artikel zu ändern, filtern Sie zuerst die Liste.
items-sold = Absatz in 4 Wochen
items-sold-by = Einheit
items-sold-out = Ausverkauft
items-starts = Gilt ab
items-tab-all = Alle
items-tab-cost-up = EK gestiegen
items-tab-low = Wird knapp
items-tab-no-cost = Ohne EK
items-tab-not-selling = Ohne Absatz
items-tare = Tara in Gramm
items-tax = Steuer
items-tile-add = Kachel hinzufügen
items-tile-earlier = Nach vorn
items-tile-first = An den Anfang
items-tile-later = Nach hinten
items-tiles = Kassenkacheln
items-tiles-hint = Eine Kachel verkauft einen Artikel mit einem Tipp. Standardmäßig zeigt jede Warengruppe ihre Artikel ohne Barcode.
items-tiles-reset = Zurücksetzen
items-tiles-saved = Die Kacheln wurden gespeichert.
items-tomorrow = Morgen
items-under-a-day = Unter 1 Tag
items-value = Wert
items-variants = Varianten
items-was = vorher { $value }

lanes-add = Kasse hinzufügen
lanes-briefly =
    { $count ->
        [one] { $what } für { $count } Sekunde um { $from }
       *[other] { $what } für { $count } Sekunden um { $from }
    }
lanes-choose-store = Wählen Sie eine Filiale, um ihre Kassen zu sehen.
lanes-cut-off = Kasse { $number } getrennt
lanes-date = Datum
lanes-days =
    { $count ->
        [one] { $count } Tag
       *[other] { $count } Tage
    }
lanes-details = Details
lanes-during = Umsatz während des Ausfalls
lanes-fault-clock = Uhrzeit prüfen
lanes-fault-disk = Speicherproblem
lanes-fault-printer = Drucker prüfen
lanes-fault-stopped = Verkauf nicht möglich
lanes-from-to = { $what } von { $from } bis { $until }
lanes-in-store = Kassen werden in der Filiale hinzugefügt und stillgelegt.
lanes-minutes = Minuten
lanes-no-internet = Kein Internet
lanes-no-outages = Keine Ausfälle in diesem Zeitraum.
lanes-no-sales = Keine Verkäufe in dieser Zeit, nichts verloren.
lanes-nothing-lost =
    { $count ->
        [one] { $count } Verkauf, nichts verloren.
       *[other] { $count } Verkäufe, nichts verloren.
    }
lanes-off = Ausgeschaltet
lanes-on = Eingeschaltet
lanes-outages = Ausfälle
lanes-release = Version { $release }
lanes-release-age =
    { $count ->
        [one] { $count } Tag alt
       *[other] { $count } Tage alt
    }
lanes-rolled-back = Version { $release } ist ausgefallen und wurde zurückgenommen
lanes-staged = Wechselt zu Version { $release }, sobald sie nicht benutzt wird
lanes-trial = Nach einem Update können Sie sieben Verkaufstage lang zur vorherigen Version zurückkehren. Alle Verkäufe bleiben erhalten. Jede Kasse startet zwischen zwei Verkäufen neu, sobald dort das Backoffice geschlossen ist.
lanes-go-back = Zurück zu Version { $release }
lanes-pinned = Diese Filiale ist auf Version { $release } festgelegt und erhält keine späteren Updates.
lanes-resume-updates = Automatische Updates fortsetzen
lanes-running = Verbunden
lanes-serving = Liefert diese Seite
lanes-since = { $what } seit { $from }
lanes-so-far =
    { $count ->
        [one] Bisher { $count } Verkauf gemeldet.
       *[other] Bisher { $count } Verkäufe gemeldet.
    }
lanes-sold = Umsatz währenddessen
lanes-statement = Ereignis
lanes-stopped = Kasse { $number } außer Betrieb
lanes-store = Filiale
lanes-timeline = Zeitverlauf
lanes-unknown = Keine aktuelle Meldung
lanes-unreachable = Antwortet nicht
lanes-unreplicated =
    { $count ->
        [one] { $count } Verkauf noch nicht abgeglichen
       *[other] { $count } Verkäufe noch nicht abgeglichen
    }

nav-accounting = Buchhaltung
nav-admin = Verwaltung
nav-all-lanes =
    { $count ->
        [one] { $count } Kasse online
       *[other] { $count } Kassen online
    }
nav-all-stores = Alle Filialen
nav-attention = Zu prüfen
nav-changes = Letzte Änderungen
nav-close-kiosk = Zurück zur Kasse
nav-customers = Kunden
nav-devices = Gekoppelte Geräte
nav-help = Hilfe
nav-items = Artikel
nav-label = Hauptmenü
nav-lanes = Kassen
nav-language = Sprache
nav-more = Mehr
nav-promotions = Aktionen
nav-publishing = Veröffentlichungen
nav-receipts = Belege
nav-reports = Berichte
nav-scan = Scannen
nav-settings = Einstellungen
nav-sign-out = Abmelden
nav-skip = Zum Inhalt springen
nav-some-lanes = { $connected } von { $count } Kassen
nav-staff = Personal
nav-stock = Bestand
nav-stores = Filialen
nav-stores-reporting = { $connected } von { $count } online
nav-today = Heute

promotions-amount = Rabattbetrag
promotions-as-text = Als Text bearbeiten
promotions-at-least = Mindestmenge
promotions-bad-percent = Geben Sie einen Prozentsatz von 0 bis 100 ein.
promotions-bad-until = Der letzte Tag darf nicht vor dem ersten liegen.
promotions-before-discounts = Summe vor Rabatten zählen
promotions-birthday = Tage um den Geburtstag
promotions-bonus = Bonuspunkte
promotions-bundle = Set
promotions-bundle-price = Oder ein Preis für das Set
promotions-cap = Höchstrabatt
promotions-code = Couponcode
promotions-contract-name = Vertragsname
promotions-cost = Kosten
promotions-dates = Zeitraum
promotions-deal-different = { $deal } bei { $units } verschiedenen Artikeln
promotions-deal-free =
    { $count ->
        [one] { $units } kaufen, { $count } gratis
       *[other] { $units } kaufen, { $count } gratis
    }
promotions-deal-multi = { $units } für { $value }
promotions-deal-off = { $value } Rabatt
promotions-deal-over = { $deal } bei über { $spend }
promotions-deal-per = { $deal } je { $spend }
promotions-deal-plus = { $deal }, dazu { $more }
promotions-deal-points =
    { $count ->
        [one] { $count } Punkt
       *[other] { $count } Punkte
    }
promotions-deal-price = Jetzt { $value }
promotions-deal-reduced = { $units } kaufen, { $more } dazu: { $deal }
promotions-deal-spend = { $deal } ab { $spend }
promotions-deal-step = { $deal } ab { $units } Stück
promotions-deal-total = { $deal } auf die Summe
promotions-deal-with = { $deal } beim Kauf von { $units } × { $items }
promotions-delete = Löschen
promotions-deleted = Aktion gelöscht.
promotions-different = Rabatt auf verschiedene Artikel
promotions-discount = Rabatt
promotions-earn = Punkte für Umsatz
promotions-employees = Nur für Personal
promotions-end = Jetzt beenden
promotions-ended = Beendet
promotions-estimate = Was sie im letzten Monat gekostet hätte
promotions-estimate-basis =
    { $count ->
        [one] { $count } Bon der letzten 30 Tage wurde mit und ohne diese Aktion berechnet. Noch ist nichts gespeichert.
       *[other] { $count } Bons der letzten 30 Tage wurden mit und ohne diese Aktion berechnet. Noch ist nichts gespeichert.
    }
promotions-everything = Alle Artikel
promotions-example = Beispiel ohne andere Aktionen
promotions-except = Außer
promotions-extra-cost = Mehr Rabatt
promotions-fees = Für Gebühren wie Lieferung
promotions-file = Alle als Text
promotions-file-changed = Jemand hat die Aktionen inzwischen geändert. Erneutes Speichern ersetzt diese Änderungen.
promotions-file-saved = Aktionen gespeichert.
promotions-find-hint = Artikel, Warengruppen oder Marken suchen und auswählen.
promotions-first-purchase = Nur beim ersten Einkauf
promotions-free = X kaufen, Y gratis
promotions-from = Erster Tag
promotions-get = Davon gratis
promotions-groups = Kundengruppen
promotions-id-taken = Eine andere Aktion hat bereits diese id.
promotions-incomplete = Vervollständigen Sie die Aktion, um ein Beispiel zu sehen.
promotions-limit-basket = Limit je Einkauf
promotions-limit-customer = Limit je Kunde
promotions-limit-day = Limit je Tag
promotions-limit-store = Limit je Filiale
promotions-limits = Limits und Ausnahmen
promotions-line = Zeile { $line }: { $problem }
promotions-minimum = Mindestumsatz vor Rabatten
promotions-multi = Mengenpreis
promotions-must-buy = Nur beim Kauf von
promotions-name = Name auf dem Bon
promotions-name-hint = Leer lassen für einen automatischen Namen.
promotions-new = Neue Aktion
promotions-no-items = Wählen Sie mindestens einen Artikel.
promotions-no-match = Kein Artikel gefunden.
promotions-none = Hier gibt es keine Aktionen.
promotions-not-free = Oder Prozent darauf
promotions-ongoing = Unbefristet
promotions-only-items = Nur für diese Artikel (optional)
promotions-only-one = Schreiben Sie genau eine Aktion und behalten Sie ihre id. Sonst nutzen Sie „Alle als Text“.
promotions-or-price = Oder Stückpreis
promotions-out-of = Von jeweils
promotions-per-spend = Je
promotions-percent = Rabatt in Prozent
promotions-period = Zahlen der letzten { $days } Tage
promotions-points = Punkte
promotions-price = Aktionspreis
promotions-price-list = Sonderpreise
promotions-promotion = Aktion
promotions-purchase = Mindestkauf oder Coupon
promotions-receipts = Bons
promotions-reward = Vorteil
promotions-running = Laufend
promotions-sales = Umsatz
promotions-sampled = Dies ist eine Stichprobe neuerer Bons, hochgerechnet auf alle { $all }. Bei Limits oder einzelnen Tagen kann sie stark abweichen.
promotions-saved = „{ $name }“ gespeichert.
promotions-scheduled = Geplant
promotions-search = Aktionen suchen
promotions-since = Ab { $date }
promotions-spend = Rabatt ab Einkaufswert
promotions-spend-over = Nur bei Einkäufen über
promotions-steps = Mengenrabatt
promotions-through = Bis { $date }
promotions-time-from = Beginn
promotions-time-until = Ende
promotions-toml = Definition (TOML)
promotions-toml-hint = Das Handbuch enthält für jede Art ein Beispiel.
promotions-total-amount = Rabattbetrag auf den Einkauf
promotions-total-percent = Prozente auf den Einkauf
promotions-total-price = Für zusammen
promotions-try = Am letzten Monat testen
promotions-units = Stückzahl
promotions-until = Letzter Tag
promotions-unusable = Prüfen Sie die Aktion: { $problem }.
promotions-upper-bound = Angenommen wird, dass Coupon, Vertrag, Stufe oder Datum bei jedem Verkauf passten. Die echten Kosten wären niedriger.
promotions-uptake = Anteil der Bons
promotions-variants = Alle Varianten
promotions-was-ended = Aktion beendet.
promotions-weekdays = Nur an bestimmten Wochentagen
promotions-when = Tage und Uhrzeiten

receipts-all = Alle
receipts-copy = Kopie für den Kunden
receipts-customer = Kunde
receipts-draft = Im E-Mail-Programm öffnen
receipts-email = E-Mail-Adresse
receipts-email-hint = Leer lassen, um die Adresse des Kunden zu verwenden.
receipts-kind = Art
receipts-money-back = Erstattungen und Stornos
receipts-none = Es wurden keine Belege gefunden.
receipts-original = Ursprünglicher Verkauf
receipts-pdf = PDF herunterladen
receipts-print = Nachdrucken
receipts-pruned = Einzelne Verkäufe eines Artikels vor dem { $day } können hier fehlen. Ältere Belege finden Sie über Nummer, Datum, Betrag oder Kunde.
receipts-receipt = Beleg
receipts-refund = Erstattung
receipts-remove-filter = Filter entfernen
receipts-sales = Verkäufe
receipts-same-day = Belege dieser Kassenkraft am selben Tag
receipts-search = Nummer, Betrag, Artikel, Name oder letzte 4 Kartenziffern
receipts-send = Beleg senden
receipts-store-only = Bondrucker und Mailserver sind nur im Backoffice der Filiale verfügbar.
receipts-vague = Zu viele Kunden passen, daher können Belege fehlen. Geben Sie mehr vom Namen ein.
receipts-void = Storno
receipts-voided = Storniert
receipts-voided-by = Dieser Beleg wurde mit Beleg { $number } storniert.

reports-30-days = Letzte 30 Tage
reports-7-days = Letzte 7 Tage
reports-accounting = Export für die Buchhaltung
reports-add-costs = Einkaufspreise ergänzen
reports-against = im Vergleich zu { $period }
reports-amount = Betrag
reports-average = Ø Bon
reports-bar = { $label }: { $amount }, im Vergleich zu { $past }
reports-cash = Kassendifferenzen
reports-cashier = Kassenkraft
reports-cashiers = Kassenkräfte
reports-counted = Gezählt
reports-day = Tag
reports-department = Warengruppe
reports-departments = Warengruppen
reports-difference = Differenz
reports-drawers-note = Die Differenz umfasst Schecks, Gutscheine und Fremdwährung. Die Einzahlung besteht aus dem gezählten Bargeld und den Abschöpfungen, abzüglich des Betrags, der in der Lade bleibt.
reports-recounted = Durch Nachzählen ersetzt
reports-starting-cash = Anfangsbestand
reports-deposit = Bankeinzahlung
reports-discounts = Rabatte
reports-drawers = Kassenladen
reports-ends-early = Das Ende darf nicht vor dem Beginn liegen.
reports-exempt = Steuerfreier Umsatz
reports-expected = Soll
reports-from = Von
reports-gross = Bruttoumsatz
reports-high = Hoch
reports-hour = Stunde
reports-hours = Stunden
reports-item = Artikel
reports-item-number = Artikelnummer
reports-lane = Kasse
reports-lane-number = Kasse { $number }
reports-last-month = Letzter Monat
reports-last-week = Letzte Woche
reports-last-year = Letztes Jahr
reports-liabilities = Geschenkkarten, Punkte und Konten
reports-loss = Verlustprävention
reports-loss-note = Die Quoten gelten je Beleg. „Hoch“ bedeutet mindestens drei Fälle und mindestens die doppelte Quote der übrigen Kassenkräfte. Das ist ein Anlass, die Belege zu prüfen, aber kein Beweis. Ungeprüfte Beträge sind Bargeld und Guthaben wie Geschenkkarten, die für Leergut, Gutscheine, Schecks, Rückgaben ohne Bon und Zahlungen ausgegeben wurden, die die Kasse nicht bestätigen kann.
reports-margin = Marge
reports-month = Monat
reports-name = Name
reports-net = Nettoumsatz
reports-cost-corrections = Der gesamte Rohertrag enthält Kostenkorrekturen aus nachträglich erfassten oder rückgängig gemachten Lieferungen, die zu keiner Zeile gehören.
reports-net-definition = Der Nettoumsatz ist der Bruttoumsatz abzüglich Rabatten und Retouren, ohne Steuer, Pfand, Trinkgeld und verkaufte Geschenkkarten.
reports-no-counts = In diesem Zeitraum wurde keine Kassenlade gezählt.
reports-no-sale = Nullbons
reports-no-sales = In diesem Zeitraum gibt es keine Verkäufe.
reports-overrides = Preiseingriffe
reports-payments = Zahlungen
reports-payments-note = Beträge einschließlich Steuer, abzüglich Rückgeld und Erstattungen. Bei der Bank gehen außerdem Trinkgeld, Aufschläge und Bargeldauszahlungen ein.
reports-profit = Rohertrag
reports-promotion = Aktion
reports-quantity = Menge
reports-rate = Satz
reports-rates = { $own } · Filiale { $store }
reports-received = Eingegangen
reports-refunded = Erstattet
reports-refunds = Erstattungen
reports-returns = Retouren
reports-sales = Umsatz
reports-share = Anteil
reports-stock = Bestandswert und Schwund
reports-store = Filiale
reports-tax = Steuer
reports-tax-base = Bemessungsgrundlage
reports-tax-by-authority = Steuer nach Behörde
reports-tax-by-rate = Steuer nach Satz
reports-tax-note = Steuerpflichtiger und steuerfreier Umsatz ergeben den Nettoumsatz. EBT-Verkäufe und Verkäufe an befreite Kunden sind steuerfrei.
reports-taxable = Nettobetrag
reports-tender = Zahlungsart
reports-this-month = Dieser Monat
reports-this-week = Diese Woche
reports-this-year = Dieses Jahr
reports-time = Zeit
reports-tips = Trinkgeld
reports-to = Bis
reports-total = Summe
reports-transactions = Belege
reports-uncosted = In der Marge fehlen { $amount } Umsatz mit Artikeln ohne Einkaufspreis.
reports-unverified = Ungeprüfte Beträge
reports-voids = Stornos
reports-week = Woche

role-admin = Administrator
role-cashier = Kassenkraft
role-manager = Manager
role-publisher = Redaktion
role-supervisor = Aufsicht
role-viewer = Lesezugriff

scan-camera = Kamera verwenden
scan-code = Barcode oder Name
scan-counted = Gezählt: { $line }.
scan-find = Suchen
scan-hint = Scannen Sie einen Barcode mit Kamera oder Scanner, oder tippen Sie einen Artikelnamen ein.
scan-new-item = Neuer Artikel
scan-no-camera = Die Kamera ist nicht verfügbar. Erlauben Sie sie im Browser oder tippen Sie den Code ein.
scan-note = Notiz
scan-price = Preis
scan-reason = Grund
scan-received = Angenommen: { $line }.
scan-take-out = Ausbuchen
scan-unknown = Kein Artikel passt zu „{ $code }“.
scan-written-off = Abgeschrieben: { $line }.

setting-store-name = Name des Geschäfts
setting-address = Adresse
setting-tax-number = Steuernummer
setting-country = Land
setting-language = Sprache
setting-time-zone = Zeitzone
setting-currency = Währungscode
setting-day-starts-at-hour = Der Geschäftstag beginnt um … Uhr (0–23)
setting-receipt-footer = Text am Ende
setting-receipt-qr = Link für einen QR-Code
setting-receipts-on-request = Bons nur auf Wunsch drucken
setting-print-redirect-after-s = Nach … Sekunden einen anderen Drucker verwenden (0: nie)
setting-mail = Mailserver für Bons
setting-mail-from = Absenderadresse
setting-server = Servername
setting-port = Port (0 für den Standardport)
setting-security = Verschlüsselung
setting-user = Benutzername
setting-starttls = STARTTLS
setting-tls = TLS
setting-none = Keine
setting-tax-rounding = Steuer runden
setting-line = Je Position
setting-invoice = Einmal je Bon
setting-tax-rounding-mode = Rundungsart
setting-half-up = Kaufmännisch
setting-half-even = Zur geraden Ziffer
setting-down = Immer abrunden
setting-up = Immer aufrunden
setting-deposits-taxed = Pfand besteuern
setting-manufacturer-coupons-reduce-tax = Herstellercoupons mindern die Steuer
setting-exempt-from-included = Befreiung gilt auch für enthaltene Steuern
setting-tips = Trinkgeld bei Kartenzahlung erlauben
setting-standalone-terminal = Karten an einem separaten Terminal annehmen
setting-cash-rounding-minor = Barzahlungen auf … runden
setting-disabled-tenders = Abgeschaltete Zahlungsarten
setting-custom-tenders = Eigene Zahlungsarten (bis zu sechs)
setting-foreign-cash = Fremdwährungen
setting-rate = Wert einer Einheit in Ihrer Währung
setting-account-limit-minor = Ein Kunde darf bis zu … anschreiben lassen (leer: ohne Limit)
setting-tenders = Grenzen je Zahlungsart
setting-cash = Bargeld
setting-card = Karte
setting-gift-card = Geschenkkarte
setting-store-credit = Guthaben
setting-voucher = Gutschein
setting-check = Scheck
setting-account = Auf Rechnung
setting-points = Treuepunkte
setting-ebt = EBT
setting-min-minor = Zahlungen ab … annehmen
setting-max-minor = Je Verkauf bis zu … annehmen
setting-overpay-max-minor = Bis zu … Rückgeld geben
setting-whole = Muss den ganzen Betrag decken
setting-only = Nur für diese Artikel
setting-except = Nicht für diese Artikel
setting-step = Kunden lösen jeweils … Punkte ein
setting-value-minor = Diese Punkte sind … wert (0: kein Bezahlen mit Punkten)
setting-tiers = Automatische Höherstufung
setting-silver-minor = Kunden erreichen Silber ab … Umsatz
setting-gold-minor = Kunden erreichen Gold ab … Umsatz
setting-partial-returns = Bei Teilrückgabe eines Mengenangebots
setting-prorated = Zuerst die rabattierten Stücke erstatten
setting-keep-benefit = Der Kunde behält den Rabatt
setting-return-periods = Rückgabefristen (die erste passende gilt)
setting-days = Rückgaben bis … Tage nach dem Verkauf annehmen
setting-return-periods-items = Nur für diese Artikel
setting-goods = Betroffene Artikel
setting-departments = Warengruppen
setting-items = Artikelnummern
setting-attributes = Artikelmerkmale, etwa bio = ja
setting-unreceipted-returns = Rückgaben ohne Bon
setting-return-max-minor = Je Rückgabe bis zu … erstatten (0 schaltet sie ab)
setting-day-max-minor = Einem Kunden am Tag bis zu … erstatten
setting-cash-max-minor = Je Rückgabe bis zu … bar auszahlen
setting-unreceipted-returns-tenders = Erstatten als
setting-saved-discounts = Gespeicherte Rabatte
setting-saved-discounts-name = Name, z. B. Personal
setting-saved-discounts-percent = Rabatt in Prozent
setting-past-best-before = Artikel nach Ablauf des MHD
setting-warn = Mit Hinweis verkaufen
setting-refuse = Ablehnen
setting-quantity-reasons = Bei Mengenänderung nach dem Grund fragen
setting-not-sold = Verkaufssperrzeiten
setting-not-sold-days = Tage: mon bis sun, 12-25 oder 2027-05-09 (leer für täglich)
setting-from = Von, etwa 22:00
setting-until = Bis, etwa 06:00
setting-embedded-codes = Barcodes auf Waagenetiketten
setting-prefix = Anfangsziffern
setting-embeds = Der Barcode enthält
setting-item-digits = Stellen für den Artikel
setting-value-digits = Stellen für den Wert
setting-value-check = Der Wert hat eine eigene Prüfziffer
setting-price = Preis
setting-weight = Gewicht
setting-pounds = Gewicht (lb)
setting-count = Stückzahl
setting-lock-after-minutes = Eine Kasse nach … Minuten ohne Eingabe sperren (0: nie)
setting-drawer-per-cashier = Nur die zugewiesene Kassenkraft nutzt die Lade
setting-custom-amount-max-minor = Ein freier Betrag über … braucht eine Freigabe
setting-unverified-limit-minor = Ungeprüfte Beträge über … je Kassierer und Tag brauchen eine Freigabe
setting-self-checkout-lanes = Nummern der SB-Kassen
setting-working-days = Verkäufe nach … Tagen komprimieren, um Platz zu sparen
setting-history-days = Auf jeder Kasse … Tage gesicherten Verlauf behalten (0: alles)
setting-release = Version oder „stable“ für automatische Updates
setting-offline-cards = Kartenzahlungen ohne Internet
setting-sum-max-minor = Wartende Zahlungen dürfen zusammen … betragen
setting-offline = Wenn eine Kasse die anderen nicht erreicht
setting-risk-max-minor = Eine Kasse darf am Tag bis zu … riskieren
setting-other-store-returns = Rückgaben aus einer unerreichbaren Filiale
setting-coupons-need-head-office = Einmalcoupons ohne Bestätigung der Zentrale ablehnen
setting-rules = Regeln je Fall
setting-manager = Filialleitung fragen
setting-accept = Annehmen
setting-offer = Begrenzte Aktionen
setting-customer-limit = Aktionen mit Kundenlimit
setting-coupon = Einmalcoupons
setting-stored-value = Geschenkkarten und Guthaben
setting-refund = Erstattungen mit Bon
setting-unreceipted-refund = Erstattungen ohne Bon
setting-serial = Artikel mit Seriennummer
setting-stock = Für Bestellungen reservierter Bestand
setting-sale = Verkäufe einer anderen Kasse
setting-store-number = Filialnummer
setting-store-groups = Filialgruppen
setting-opening-balances-store = Filiale, die Anfangssalden importiert
setting-conflicts = Wenn Zentrale und Filiale dasselbe ändern
setting-prices = Preise
setting-promotions = Aktionen
setting-settings = Einstellungen
setting-taxes = Steuern
setting-employees = Personal
setting-recalls = Rückrufe
setting-head-office = Die Zentrale hat Vorrang
setting-store = Die Filiale hat Vorrang
setting-newest = Die spätere Änderung gilt
setting-ask = Die Filialleitung entscheidet

settings-add = Hinzufügen
settings-bad-logo = Wählen Sie ein kleines PNG-Bild.
settings-updates = Updates
settings-updates-about = Die Version, mit der die Kassen laufen
settings-chain = Zentrale
settings-chain-about = Filialnummer, Gruppen und Konflikte
settings-invalid = Diese Eingabe ist ungültig. Prüfen Sie Format und Größe.
settings-logo = Logo (PNG)
settings-loyalty = Treueprogramm und Konten
settings-loyalty-about = Punkte, Stufen und Kreditlimit
settings-mail = E-Mail
settings-mail-about = Bons per E-Mail senden
settings-mail-password = Das Passwort wird an jeder Kasse hinterlegt und hier nie angezeigt.
settings-no-logo = Aktuelles Logo entfernen
settings-offline = Offline verkaufen
settings-offline-about = Risiken, die Sie bei einem Ausfall eingehen
settings-payments = Zahlungen
settings-payments-about = Zahlungsarten, Trinkgeld und Rundung
settings-per-line = Ein Eintrag je Zeile.
settings-permissions = Berechtigungen
settings-permissions-about = Was jede Rolle darf
settings-preview = Vorschau des Bontexts
settings-receipts-about = Logo, Text und Druck
settings-remove = Diesen Eintrag entfernen
settings-returns = Rückgaben
settings-returns-about = Fristen und Erstattungsgrenzen
settings-row-all = Alle Artikel
settings-row-ban = { $items }: kein Verkauf von { $from } bis { $until }
settings-row-currency = 1 { $currency } entspricht { $rate } { $own }
settings-row-label = Barcodes, die mit { $prefix } beginnen, enthalten: { $value }
settings-row-period = { $items }: Rückgabe innerhalb von { $days } Tagen
settings-sample-confirm = Beispielartikel, -angebote und -kunden entfernen?
settings-sample-confirm-text = Alles, was Sie angelegt oder geändert haben, bleibt erhalten, ebenso bisherige Bons. Das gilt für alle Kassen und lässt sich nicht rückgängig machen.
settings-sample-remove = Beispieldaten entfernen
settings-sample-removed = Beispieldaten entfernt.
settings-saved = Einstellungen gespeichert.
settings-security = Sicherheit
settings-security-about = Kassensperre, Laden und Freigabegrenzen
settings-selling = Kassieren
settings-selling-about = Sperrzeiten und Waagenetiketten
settings-store = Geschäftsdaten
settings-store-about = Name, Adresse, Sprache und Zeitzone
settings-tax-added = Wird an der Kasse aufgeschlagen
settings-tax-included = Im Preis enthalten
settings-tax-name = Name
settings-tax-new = Neue Steuer
settings-tax-rate = Satz (%)
settings-tax-rates = Steuersätze
settings-taxes-about = Sätze und Rundung

staff-active = Beschäftigt
staff-add = Mitarbeiter anlegen
staff-added = Hinzugefügt
staff-approval-hint = Die Filialleitung bestätigt dies an einer Kasse. Auch eine neue PIN wird dort eingegeben, nie im Browser.
staff-approved = Genehmigt
staff-ask-add = Mitarbeiter mit der Rolle { $role } anlegen: { $name }
staff-ask-change = { $who } die Rolle { $role } und den Namen { $name } geben
staff-ask-pin = Neue PIN für { $who } festlegen
staff-ask-remove = { $who } aus dem Personal entfernen
staff-ask-restore = { $who } mit der Rolle { $role } wieder aktivieren
staff-audit = Protokoll
staff-audit-empty = Keine Änderungen gefunden.
staff-audit-search = Artikel oder Text
staff-badge = Ausweis
staff-by = Von
staff-can-accept-check = Scheck annehmen
staff-can-accept-risk = Guthaben und Coupons offline annehmen
staff-can-add-item = Artikel anlegen
staff-can-adjust-stock = Bestand korrigieren
staff-can-assign-drawer = Lade zuweisen
staff-can-bottle-return = Pfand auszahlen
staff-can-cash-drop = Bargeld abschöpfen
staff-can-change-quantity = Menge ändern
staff-can-close-day = Tag einer Kasse abschließen
staff-can-close-store = Tag der Filiale abschließen
staff-can-correct-drawer = Lade nachzählen
staff-can-count-drawer = Lade zählen
staff-can-count-stock = Bestand zählen
staff-can-custom-amount = Freien Betrag verkaufen
staff-can-defer-card = Bei unbestätigter Kartenzahlung fortfahren
staff-can-edit-customer = Kunden anlegen und bearbeiten
staff-can-edit-customer-terms = Stufen und Konditionen ändern
staff-can-edit-item = Artikel und Kacheln bearbeiten
staff-can-erase-customer = Kunden löschen
staff-can-exceed-limit = Tageslimit für ungeprüfte Beträge überschreiten
staff-can-merge-customers = Kunden zusammenführen
staff-can-no-sale = Lade ohne Verkauf öffnen
staff-can-open-day = Tag eröffnen
staff-can-open-drawer = Lade eröffnen
staff-can-override-price = Preis überschreiben
staff-can-override-refund-method = Mit anderer Zahlungsart erstatten
staff-can-override-tax = Steuer überschreiben
staff-can-pay-in = Einzahlen
staff-can-pay-out = Auszahlen
staff-can-receive-stock = Lieferung annehmen
staff-can-report-x = X-Bericht ansehen
staff-can-report-z = Z-Bericht erstellen
staff-can-resume = Verkauf fortsetzen
staff-can-return = Rückgabe mit Bon
staff-can-return-late = Rückgabe nach Fristablauf
staff-can-return-unreceipted = Rückgabe ohne Bon
staff-can-set-clock = Datum ändern
staff-can-suspend = Verkauf parken
staff-can-take-over = Verkauf einer anderen Kasse übernehmen
staff-can-training = Trainingsmodus nutzen
staff-can-transfer-stock = Bestand umlagern
staff-can-void-line = Position stornieren
staff-can-void-receipt = Bon stornieren
staff-can-void-sale = Verkauf abbrechen
staff-cash = Kassenführung
staff-chain-note = Diese Mitarbeiter können sich in allen gewählten Filialen anmelden. Wählen Sie eine Filiale, um ihr Personal zu sehen.
staff-declined = Abgelehnt
staff-devices = Gekoppelte Geräte
staff-discount-limit = Manueller Rabatt (%)
staff-employee = Mitarbeiter
staff-employees = Mitarbeiter
staff-left = Entfernt
staff-limits = { $role }: Limits in { $currency }
staff-loss = Verlustprävention
staff-no = Nein
staff-no-pin = Noch keine PIN
staff-number = Personalnummer
staff-permissions = Berechtigungen
staff-permissions-hint = Wählen Sie die niedrigste Rolle, die dies an der Kasse ohne Genehmigung darf. Ein leeres Limit erlaubt jeden Betrag.
staff-permissions-saved = Die Berechtigungen wurden gespeichert.
staff-permissions-stale = Jemand anderes hat die Berechtigungen geändert. Öffnen Sie die Seite erneut und wiederholen Sie Ihre Änderung.
staff-pin = PIN
staff-pin-in-store = PINs und Ausweise vergibt die Leitung in der Filiale. Erst dann können sich neue Mitarbeiter anmelden.
staff-pin-or-badge = PIN oder Ausweis
staff-print-badge = Neuen Ausweis drucken
staff-returns = Rückgaben
staff-revoke = Sperren
staff-role = Rolle
staff-role-hint = Jede Rolle darf alles, was die Rollen davor dürfen.
staff-search = Nach Name oder Nummer suchen
staff-selling = Verkauf
staff-set-pin = Neue PIN festlegen
staff-sign-in = Anmeldung
staff-subject = Betreff
staff-unconfirmed = Nicht bestätigt
staff-when = Zeit
staff-wrong-pin = Falsche PIN
staff-yes = Ja

stock-add-line = Auf die Liste
stock-all = Alle
stock-all-departments = Die ganze Filiale
stock-allocate = Bestand verteilen
stock-already-listed = Bereits auf der Liste: { $quantity }
stock-by = Mitarbeiter
stock-by-case = In Kartons annehmen
stock-by-store = Bestand je Filiale
stock-case-hint = Geben Sie oben die Anzahl der Kartons und den Preis eines Kartons ein.
stock-case-units = Einheiten je Karton
stock-cause = Art
stock-cause-adjustment = Korrektur
stock-cause-count = Zählung
stock-cause-import = Import
stock-cause-in = Umlagerungseingang
stock-cause-out = Umlagerungsausgang
stock-cause-return = Rückgabe
stock-cause-sale = Verkauf
stock-change = Änderung
stock-closing-value = Endwert
stock-cost-hint = Bisher { $cost }
stock-count = Zählen
stock-count-covers = Umfang
stock-count-everywhere = Liegt der Artikel auch anderswo in der Filiale, zählen Sie ihn auch dort.
stock-count-hint = Sie können weiter verkaufen, und mehrere Personen können gleichzeitig zählen. Der Bestand ändert sich erst nach Prüfung durch die Filialleitung.
stock-count-name = Name
stock-count-name-hint = Optional, etwa „Gang 4“
stock-count-shelf = Ein Regal: nur gescannte Artikel
stock-count-title = Bestand zählen
stock-counted = Gezählt
stock-day = Tag
stock-dead = Ohne Verkäufe
stock-dead-hint = Diese Artikel sind vorrätig, wurden aber seit drei Wochen nicht verkauft.
stock-decline = Anforderung ablehnen
stock-delivery = Lieferung
stock-delivery-name = Lieferant oder Lieferschein
stock-delivery-note = Lieferschein
stock-difference = Differenz
stock-differences = Differenzen
stock-discard = Verwerfen
stock-empty = Ein Artikel erscheint hier, sobald er angenommen oder gezählt wurde.
stock-expected = Soll
stock-finished = Abgeschlossen
stock-from = Von
stock-in-progress = In Arbeit
stock-in-store = Wareneingang, Zählung und Abschreibung erfolgen im Backoffice der Filiale. Die Zentrale zeigt den zuletzt gemeldeten Stand.
stock-gone = Diese Liste ist nicht mehr offen oder hat diese Kasse noch nicht erreicht.
stock-recounted = Diese Artikel wurden inzwischen gezählt. Es bleibt beim gezählten Bestand.
stock-in-transit = Unterwegs
stock-item = Artikel
stock-item-number = Artikelnummer
stock-items-counted = Gezählte Artikel
stock-items-in-stock = Vorrätige Artikel
stock-keep-counting = Weiterzählen
stock-line-added = Erfasst: { $line }.
stock-line-removed = Die Position wurde entfernt.
stock-lines =
    { $count ->
        [one] { $count } Position
       *[other] { $count } Positionen
    }
stock-lot = Charge
stock-low = Wird knapp
stock-low-empty = Nichts wird knapp. Legen Sie beim Artikel einen Mindestbestand fest, um hier gewarnt zu werden.
stock-low-tag = Knapp
stock-manager-reviews = Jede Position ist gespeichert. Lassen Sie die Zählung am Ende von der Filialleitung prüfen.
stock-minimum = Mindestbestand
stock-mode-add = Addieren
stock-mode-replace = Ersetzen
stock-movements = Bewegungen
stock-movements-hint = Wählen Sie einen Artikel, um auch Verkäufe und Rückgaben zu sehen.
stock-negative = Unter null
stock-new-transfer = Neue Umlagerung
stock-no-lines = Scannen oder suchen Sie den ersten Artikel.
stock-no-stores = Umlagerungen erfordern eine weitere Filiale derselben Zentrale. Eine neue Filiale erscheint hier binnen zehn Minuten.
stock-no-transfers = Es sind keine Umlagerungen offen.
stock-on-hand = Bestand
stock-one-currency = Diese Werte umfassen die Filialen mit der Währung { $currency }.
stock-open-item = Artikel öffnen
stock-optional = Optional
stock-other-changes = Anfangsbestand und ohne Bestandsführung
stock-post-count = Bestand aktualisieren
stock-post-delivery = Einbuchen
stock-quantity = Menge
stock-reason-damaged = Beschädigt
stock-reason-donated = Gespendet
stock-reason-expired = Abgelaufen
stock-reason-other = Sonstiges
stock-reason-store-use = Eigenverbrauch
stock-reason-theft = Diebstahl
stock-reason-undo = Rückgängig gemacht
stock-receive = Annehmen
stock-receive-hint = Scannen Sie jeden Artikel und geben Sie Menge und Einkaufspreis ein. Der Bestand ändert sich erst beim Abschluss.
stock-receive-title = Lieferung annehmen
stock-received = Wareneingang
stock-recount = Nachzählen
stock-reference = Beleg
stock-remove = { $item } entfernen
stock-replaced =
    { $count ->
        [one] { $count } Artikel entfällt wegen einer neueren Zählung.
       *[other] { $count } Artikel entfallen wegen einer neueren Zählung.
    }
stock-request = Anforderung
stock-request-items = Artikel anfordern
stock-requested = Angefordert
stock-reserved = Reserviert
stock-review = Zählung prüfen
stock-review-hint = Jeder Artikel wird mit dem Bestand im Moment der Zählung verglichen. Spätere Verkäufe ergeben keine Differenz. Wählen Sie einen Artikel, um ihn nachzuzählen.
stock-send-items = Artikel senden
stock-send-request = Anforderung senden
stock-sheet-discarded = Die Liste wurde verworfen. Der Bestand ist unverändert.
stock-sheet-posted = Diese Liste ist abgeschlossen und kann nicht mehr geändert werden.
stock-ship = Versenden
stock-shrinkage = Schwund
stock-sold = Wareneinsatz
stock-start = Beginnen
stock-status = Status
stock-store = Filiale
stock-supply = Reichweite in Tagen
stock-time = Zeit
stock-to = Bis
stock-transfer-final = Prüfen Sie zuerst die Mengen. Die andere Filiale wird benachrichtigt, daher ist dieser Schritt endgültig.
stock-transfer-saved = Die Umlagerung wurde gebucht.
stock-transfers = Umlagerungen
stock-uncosted =
    { $count ->
        [one] { $count } verkaufte Position ohne Einkaufspreis fehlt.
       *[other] { $count } verkaufte Positionen ohne Einkaufspreis fehlen.
    }
stock-uncounted = Nicht gezählt
stock-unit-cost = Einkaufspreis
stock-unpublished = In einer Filiale angelegt. Wählen Sie diese für Details.
stock-updated = Der Bestand wurde aktualisiert.
stock-value = Wert
stock-value-at-cost = Einkaufswert
stock-value-on = Wert am { $day }
stock-without-cost = Ohne Einkaufspreis
stock-write-off = Abschreiben
stock-zero =
    { $count ->
        [one] Auch { $count } ungezählten Artikel auf null setzen ({ $value })
       *[other] Auch { $count } ungezählte Artikel auf null setzen ({ $value })
    }

table-empty = Keine Einträge.
table-export = CSV exportieren
table-next = Nächste Seite
table-page = Seite { $page }
table-previous = Vorherige Seite
table-too-large = Dieser Export hat mehr als { $count } Zeilen. Wählen Sie einen kürzeren Zeitraum oder einen Filter.

theme-auto = Automatisch
theme-dark = Dunkel
theme-label = Darstellung
theme-light = Hell

today-ahead = { $amount } mehr als letzten { $weekday } bis { $time }
today-all-items = Alle Artikel
today-behind = { $amount } weniger als letzten { $weekday } bis { $time }
today-best-sellers = Bestseller
today-close-hint = Tagesabschluss an einer Kasse durchführen
today-complete = Abgeschlossen und vollständig
today-day-report = Tagesbericht
today-differs = Weicht vom Z-Bericht ab
today-differs-note = Belege: { $closed } beim Abschluss, jetzt { $now }
today-incomplete = Abgeschlossen, aber eventuell unvollständig
today-last-sale = zuletzt um { $time }
today-last-weekday = Letzter { $weekday }
today-left = { $quantity } auf Lager
today-left-low = nur noch { $quantity } auf Lager
today-matches = Stimmt mit dem Z-Bericht überein
today-net-at = Nettoumsatz um { $time }
today-not-closed = Noch nicht abgeschlossen
today-sales =
    { $count ->
        [one] { $count } Verkauf
       *[other] { $count } Verkäufe
    }
today-sold = { $quantity } verkauft
today-yesterday = Gestern

undo-button = Rückgängig
undo-done = Die Änderung wurde rückgängig gemacht.
